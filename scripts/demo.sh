#!/usr/bin/env bash
# Demonstrates cairn with five real nodes on this machine: writes, failProcess, a restart that
# replays and catches up, a cut link, a power cut under load, and finally a verification of every
# chain.
#
#   scripts/demo.sh          runs the demo, stops the nodes, leaves data/node1 … data/node5, and
#                            data/crash.html, which replays the crash in a browser
#   scripts/demo.sh --stay   the same, but leaves the cluster running, so that you can try it
#   scripts/demo.sh --page   the same, and then shows the cluster on a page where you can break it yourself
#   scripts/demo.sh --keys   the same on encrypted links; the cluster file, the keys and the data are
#                            in data/with-keys
#
# If a port of data/cluster.toml is in use, the demo runs on free ports, in data/free-ports-1.
set -euo pipefail
# shellcheck source-path=SCRIPTDIR source=lib/lib.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/lib.sh"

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
choose_toolchain
scripts/build.sh
cairn=$cairn_root/build/cairn
scratch=$(mktemp -d)
# Use a new state directory, so that the demo's clients know no older cluster of this cluster file.
export XDG_STATE_HOME=$scratch/state
# The default timeout of 5 s can expire on a busy machine.
export CAIRN_TIMEOUT=${CAIRN_TIMEOUT:-60}
running=
recorder=
load=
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
  [[ -z $recorder ]] || { kill "$recorder" && wait "$recorder"; } 2>/dev/null || true
  [[ -z $load ]] || { kill "$load" && wait "$load"; } 2>/dev/null || true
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
    "$cairn" client "$3" --json | grep -c '"ok":true' || true)
  [[ $acknowledged == $(($2 - $1 + 1)) ]] || broken "only $acknowledged of $(($2 - $1 + 1)) writes were acknowledged."
  detail "$acknowledged writes acknowledged through client $3"
}

# quietly ARGUMENT…: runs cairn, and prints its output only if it fails.
quietly() {
  local output
  output=$("$cairn" "$@" 2>&1) || broken "\`cairn $*\` has failed: $output"
}

# Prints the command line, and then runs it like `show`.
show_command() {
  detail "\$ build/cairn $*"
  show "$@"
}

# show_log NODE PATTERN: waits for a matching line that the node has logged after byte $log_offset,
# and prints it from the match on.
show_log() {
  local line deadline=$((SECONDS + 60))
  until line=$(tail -c "+$((log_offset + 1))" "$folder/dev.log" | grep -oP "node $1 info \K$2.*"); do
    ((SECONDS < deadline)) || broken "node $1 has logged no line that matches \"$2\"."
    sleep 0.1
  done
  detail "$line"
}

# Records the events of all nodes for $folder/crash.html, until stop_recording.
start_recording() {
  "$cairn" trace --html "$folder/crash.html" 2>"$scratch/recorder" &
  recorder=$!
  until grep -qs '^watching' "$scratch/recorder"; do
    kill -0 "$recorder" 2>/dev/null || broken "\`cairn trace\` has failed: $(<"$scratch/recorder")"
    sleep 0.1
  done
}

# stop_recording NODE: ends the recording once it has the events of this restarted node.
stop_recording() {
  local tries=100
  until grep -q "^node $1 answers" "$scratch/recorder" || ((--tries == 0)); do
    sleep 0.1
  done
  kill "$recorder" 2>/dev/null || true
  wait "$recorder" || broken "\`cairn trace\` has failed: $(<"$scratch/recorder")"
  recorder=
}

# ports taken: reads a cluster file from standard input, and prints its first port that is in use.
# ports move:  prints that file with free ports. They lie below the kernel's ephemeral range, so that
#              no outgoing connection takes one while the nodes are down.
ports() {
  python3 -c '
import random, re, socket, sys

def is_free(port):
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("127.0.0.1", int(port)))
        except OSError:
            return False
    return True

setting = re.compile(r"(?m)^(\s*\w+_port\s*=\s*)(\d+)")
text = sys.stdin.read()
if sys.argv[1] == "taken":
    print(next((port for _, port in setting.findall(text) if not is_free(port)), ""))
else:
    free = filter(is_free, random.sample(range(15000, 30000), 15000))
    print(setting.sub(lambda match: f"{match[1]}{next(free)}", text), end="")
' "$1"
}

# Sets $folder to the first of the demo's clusters whose ports are all free, or creates a cluster on
# free ports. An existing cluster file is never changed, because its nodes may be running.
choose_folder() {
  local number=0 taken
  folder=data${keys:+/with-keys}
  while [[ -f $folder/cluster.toml ]]; do
    taken=$(ports taken <"$folder/cluster.toml")
    [[ -n $taken ]] || return 0
    echo "Port $taken of $folder/cluster.toml is in use, so the demo takes free ports."
    number=$((number + 1))
    folder=data/free-ports-$number${keys:+-with-keys}
  done
  quietly init "$folder" --nodes 5 --allow-faults ${keys:+--keys}
  ((number > 0)) || [[ -n $(ports taken <"$folder/cluster.toml") ]] || return 0
  ports move <"$folder/cluster.toml" >"$scratch/cluster.toml"
  cp "$scratch/cluster.toml" "$folder/cluster.toml"
}

show_config_hint() {
  [[ $folder == data ]] || detail "export CAIRN_CONFIG=$folder/cluster.toml"
}

choose_folder
export CAIRN_CONFIG=$cairn_root/$folder/cluster.toml

if [[ -n $keys ]]; then
  say "Every node has a key, and so does the client. Links are encrypted, and unknown keys are refused."
  detail "the keys are in $folder/keys"
fi

say "Five nodes start. Each is a process with its own data directory: $folder/node1 … node5."
quietly dev "$folder" --background
running=yes
leader=$(await --leader)
detail "node $leader leads"

say "A client writes twenty keys. Each write is acknowledged once a majority has synced its block to RocksDB."
start_recording
write 1 20 1
detail "read back through node 4: demo/20 = $("$cairn" get demo/20 --node 4)"

dead=$(await --leader)
say "failProcess crashes the leader, node $dead: its process dies at once, as by kill -9."
show_command fault failProcess "$dead"
leader=$(await --new-leader "$dead" --down "$dead")
detail "the others elected node $leader"

say "The dead node's directory still has its promise and its blocks. Each block names the hash of the block before."
show_command inspect "$folder/node$dead"

say "Four of five nodes go on: twenty more writes, which node $dead misses."
write 21 40 "$leader"

say "Node $dead restarts. It replays the chain in $folder/node$dead, and catches up from its peers. Its log shows each step:"
log_offset=$(wc -c <"$folder/dev.log")
show dev start "$dead"
await --same-tip
for part in 1 2 3 4; do
  show_log "$dead" "recovery $part/4"
done
value=$("$cairn" get demo/40 --stale --node "$dead") || broken "node $dead does not have demo/40."
detail "read from node $dead alone: demo/40 = $value"
stop_recording "$dead"

leader=$(await --leader)
mapfile -t others < <(for id in 1 2 3 4 5; do [[ $id == "$leader" ]] || echo "$id"; done)
say "failLink cuts the leader, node $leader, off from nodes ${others[0]} and ${others[1]}. It still reaches a majority."
quietly fault failLink "$leader" "${others[0]}"
quietly fault failLink "$leader" "${others[1]}"
# Each write goes to a cut-off node first, and takes over a second.
write 41 42 "${others[0]}"

say "fixLink restores both links."
quietly fault fixLink "$leader" "${others[0]}"
quietly fault fixLink "$leader" "${others[1]}"
await --same-tip
quietly verify --cluster
detail "all five nodes have the same chain"

say "All five nodes lose power while clients write. Unlike kill -9, this discards what they had not synced."
"$cairn" bench --record "$scratch/writes" --seconds 1h --rate 300 >"$scratch/load" 2>&1 &
load=$!
until [[ -s $scratch/writes ]] && read -r _ prefix <"$scratch/writes" &&
  "$cairn" get "${prefix}0000000200" >/dev/null 2>&1; do
  kill -0 "$load" 2>/dev/null || broken "\`cairn bench\` has failed: $(<"$scratch/load")"
  sleep 0.1
done
show_command dev power-off all
kill "$load"
wait "$load" || broken "\`cairn bench\` has failed: $(<"$scratch/load")"
load=
quietly dev start
(cd "$scratch" && show verify writes)
quietly del "$prefix" --prefix
leader=$(await --leader --same-tip)

stored=$("$cairn" get demo/ --prefix) || broken "the keys could not be read."
for ((i = 1; i <= 42; i++)); do
  [[ $stored == *"\"demo/$i\" = "* ]] || broken "demo/$i was acknowledged and is not there."
done
detail "all 42 acknowledged keys are there"

if [[ -n $stay ]]; then
  say "The cluster stays up. Try these commands in $cairn_root:"
  show_config_hint
  detail "build/cairn put color green"
  detail "build/cairn get color"
  detail "build/cairn status"
  detail "build/cairn chain --from 1 --to 3"
  detail "build/cairn client 1       # a console: help lists its commands"
  detail "build/cairn fault failProcess $leader"
  detail "build/cairn inspect $folder/node$leader"
  detail "build/cairn dev start $leader"
  detail "build/cairn dev logs $leader"
  detail "build/cairn dev status     # the addresses of the page and of etcd's API"
  detail "build/cairn dev stop       # stops all nodes"
  detail "# To step through the crash, open $folder/crash.html in a browser."
  exit 0
fi

if [[ -n $keys ]]; then
  say "A client whose key is not in the cluster file is refused."
  quietly keys new unknown --out "$scratch/unknown.key"
  if "$cairn" get demo/1 --key "$scratch/unknown.key" >"$scratch/refusal" 2>&1; then
    broken "the client with the unknown key was served."
  fi
  sed 's/^/    /' "$scratch/refusal"
fi

say "All nodes stop, and \`cairn verify\` checks every chain from its files alone."
show dev stop
running=
for id in 1 2 3 4 5; do
  quietly verify "$folder/node$id"
done
detail "all five chains are intact"

printf '\nNothing that was acknowledged is lost. The chains are in %s/node1 … node5.\n' "$folder"
echo "To step through the crash, open $folder/crash.html in a browser."

if [[ -n $page ]]; then
  say "The nodes start once more, and a page shows them."
  show_config_hint
  page_options=()
  [[ $folder == data && -z $(ports taken <<<"page_port = 8000") ]] || page_options=(--free-ports)
  rm -rf "$scratch"
  XDG_STATE_HOME=/dev/null exec "$cairn" dev "$folder" "${page_options[@]}"
fi
