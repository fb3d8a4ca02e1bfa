#!/usr/bin/env bash
# Runs a real kube-apiserver on three nodes of cairn with mutual TLS. It kills the leader and then all
# nodes, rots a file, and ends with a receipt that proves who wrote a Secret. It takes kube-apiserver and
# kubectl from the path, or installs them with micromamba. It leaves no process and no data behind.
set -euo pipefail
exec "$(dirname "${BASH_SOURCE[0]}")/acceptance.sh" kubernetes demo "$@"
