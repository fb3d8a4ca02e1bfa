package main

import (
	"encoding/binary"
	"math/rand"
	"unsafe"
)

// randomValue returns bytes that do not compress, by the algorithm of src/cli/load/random_bytes.h.
func randomValue(random *rand.Rand, size int) string {
	seed := random.Uint64()
	value := make([]byte, size, (size+7)/8*8)
	for rest := value[:cap(value)]; len(rest) >= 8; rest = rest[8:] {
		seed += 0x9e3779b97f4a7c15
		word := (seed ^ seed>>30) * 0xbf58476d1ce4e5b9
		word = (word ^ word>>27) * 0x94d049bb133111eb
		binary.LittleEndian.PutUint64(rest, word^word>>31)
	}
	// A conversion would copy the value, which cairn's generator need not do.
	return *(*string)(unsafe.Pointer(&value))
}
