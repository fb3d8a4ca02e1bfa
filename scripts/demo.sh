#!/usr/bin/env bash
# Demonstrates cairn with five real nodes on this machine: writes, a crash, a restart that replays
# and catches up, a cut link, and finally a verification of every chain.
#
#   scripts/demo.sh          runs the demo, stops the nodes, leaves data/node1 … data/node5
#   scripts/demo.sh --stay   the same, but leaves the cluster running, so that you can try it
#   scripts/demo.sh --page   the same, and then shows the cluster on a page where you can break it yourself
#   scripts/demo.sh --keys   the same on encrypted links; the cluster file, the keys and the data are
#                            in data/with-keys
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

stay=
page=
keys=
for word in "$@"; do
  case "$word" in
    --stay) stay=yes ;;
    --page) page=yes ;;
    --keys) keys=yes ;;
    *) echo "usage: scripts/demo.sh [--stay | --page] [--keys]" >&2; exit 2 ;;
  esac
done

[[ -z $page || $# == 1 ]] || fail "--page stands alone."

cd "$cairn_root"
"$cairn_root/scripts/build.sh" || fail "the program could not be built; see above."
cairn=$cairn_root/build/cairn
folder=data${keys:+/with-keys}
export CAIRN_CONFIG=$cairn_root/$folder/cluster.toml
scratch=$(mktemp -d)
# Use a new state directory, so that the demo's clients know no older cluster of this cluster file.
export XDG_STATE_HOME=$scratch/state
running=
step=0

# Prints the heading of a step.
say() {
  step=$((step + 1))
  printf '\n%2d. %s\n' "$step" "$*"
}

detail() { printf '    %s\n' "$*"; }

# Reports a failed step with the last output of the nodes, and ends the demo.
broken() {
  printf '\nThe demonstration stops here: %s\n' "$*" >&2
  [[ -z $running ]] || printf -- '--- the end of %s:\n%s\n' "$folder/dev.log" "$(tail -n 15 "$folder/dev.log")" >&2
  exit 1
}

finish() {
  local code=$?
  if [[ -n $running && (-z $stay || $code -ne 0) ]]; then
    "$cairn" dev stop || true
  fi
  rm -rf "$scratch"
  exit "$code"
}
trap finish EXIT

# show WORD…: runs cairn, and prints what it says as a detail.
show() { "$cairn" "$@" 2>&1 | sed 's/^/    /' || broken "\`cairn $*\` has failed."; }

await() { "$cairn" wait "$@" || broken "\`cairn wait $*\` has failed."; }

# write FROM TO: writes the keys demo/FROM … demo/TO through one client and counts the
# acknowledgements.
write() {
  local acknowledged
  acknowledged=$(for ((i = $1; i <= $2; i++)); do echo "Operation(put, demo/$i, written at step $step)"; done |
    "$cairn" client "$3" --json --timeout 10 | grep -c '"ok":true' || true)
  [[ $acknowledged == $(($2 - $1 + 1)) ]] || broken "only $acknowledged of $(($2 - $1 + 1)) writes were acknowledged."
  detail "$acknowledged writes acknowledged through client $3"
}

if [[ -n $keys ]]; then
  say "Every node gets a key, and so does the client. From now on links are encrypted, and strangers are refused."
  [[ -f $CAIRN_CONFIG ]] || "$cairn" init "$folder" --nodes 5 --keys --allow-faults >/dev/null
  detail "$(echo "$folder"/keys/*)"
fi

say "Five nodes start, each a process of its own with its data in $folder/node1 … node5."
show dev "$folder" --background
running=yes
leader=$(await --leader)
detail "node $leader leads"

say "A client writes twenty keys; each is acknowledged once a majority has it on disk."
write 1 20 1
detail "read back through node 4: demo/20 = $("$cairn" get demo/20 --node 4)"

say "The leader, node $leader, is made to fail: its process dies at once, as by kill -9."
dead=$leader
show dev kill "$dead"
leader=$(await --new-leader "$dead")
detail "the others elected node $leader"

say "Four of five go on: twenty more writes."
write 21 40 "$leader"
detail "node $dead is down and knows nothing of them"

say "Node $dead is started again, with no flag and no help."
show dev start "$dead"
await --same-tip
grep -E "Z node $dead .*(verified|leads)" "$folder/dev.log" | tail -n 2 | sed 's/^/    /'
detail "all five have the same tip:"
"$cairn" status | sed 's/^/      /'

leader=$(await --leader)
mapfile -t others < <(for id in 1 2 3 4 5; do [[ $id == "$leader" ]] || echo "$id"; done)
say "The links between the leader, node $leader, and the nodes ${others[0]} and ${others[1]} are cut, in both directions."
show fault failLink "$leader" "${others[0]}"
show fault failLink "$leader" "${others[1]}"
write 41 50 "${others[0]}"
detail "the cluster works around it: client ${others[0]} was served although its node can't hear node $leader"

say "The links are mended, and everybody comes to the same tip again."
show fault fixLink "$leader" "${others[0]}"
show fault fixLink "$leader" "${others[1]}"
await --same-tip
show verify --cluster

for ((i = 1; i <= 50; i++)); do
  "$cairn" get "demo/$i" >/dev/null || broken "demo/$i was acknowledged and is not there."
done
detail "all 50 acknowledged keys are there"

if [[ -n $stay ]]; then
  say "The cluster stays up. Talk to it:"
  [[ -z $keys ]] || detail "export CAIRN_CONFIG=$folder/cluster.toml"
  detail "build/cairn put color green          build/cairn get color"
  detail "build/cairn status                   build/cairn chain --from 1 --to 3"
  detail "build/cairn client 1                 (a console: help lists its commands)"
  detail "build/cairn dev kill $leader               then: build/cairn dev start $leader"
  detail "The nodes write to $folder/dev.log. To stop them: build/cairn dev stop"
  exit 0
fi

if [[ -n $keys ]]; then
  say "A stranger comes by: a client with a new key that is in nobody's cluster file."
  "$cairn" keys new stranger --out "$scratch/stranger.key" >/dev/null 2>&1
  if "$cairn" get demo/1 --key "$scratch/stranger.key" >"$scratch/stranger" 2>&1; then
    broken "the stranger was served."
  fi
  sed 's/^/    /' "$scratch/stranger"
fi

say "All nodes are stopped, and every chain is verified from its files alone."
show dev stop
running=
for id in 1 2 3 4 5; do
  show verify "$folder/node$id"
done

printf '\nNothing that was acknowledged is lost. The chains are in %s/node1 … node5.\n' "$folder"

if [[ -n $page ]]; then
  say "The nodes start once more, and a page shows them."
  trap - EXIT
  exec "$cairn" dev data
fi
