package main

import (
	"bytes"
	"compress/gzip"
	"math/rand"
	"testing"
)

func TestValuesDoNotCompressTogether(t *testing.T) {
	random := rand.New(rand.NewSource(1))
	for _, size := range []int{100, 10_001} {
		var packed bytes.Buffer
		writer := gzip.NewWriter(&packed)
		for i := 0; i < 100; i++ {
			value := randomValue(random, size)
			if len(value) != size {
				t.Fatalf("a value has %d bytes, not %d", len(value), size)
			}
			writer.Write([]byte(value))
		}
		writer.Close()
		if packed.Len() < 100*size {
			t.Errorf("100 values of %d bytes shrink to %d bytes", size, packed.Len())
		}
	}
}
