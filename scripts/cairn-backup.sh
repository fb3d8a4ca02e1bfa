#!/bin/sh
# Makes, verifies and rotates backups. It is installed as cairn-backup, which cairn-backup.timer runs
# every hour. See docs/operate/backup.md.
#
#   DIR/current/      the newest series: a full backup and the incremental ones of the same day
#   DIR/<time>/       an earlier series, named after its first file
#   DIR/unverified/   a full backup that is being made, or that failed verification
set -eu
umask 077
export LC_ALL=C

fail() {
  echo "cairn-backup: $2" >&2
  exit "$1"
}

case ${1:--} in
  -*) fail 2 "usage: cairn-backup DIR [--cluster-key KEY] [--accept-recovery SLOT:HASH]..." ;;
esac
root=$1
shift
keep=${CAIRN_BACKUP_KEEP:-7}
case $keep in
  *[!0-9]*) fail 2 "CAIRN_BACKUP_KEEP is \"$keep\"; set it to a number of series, such as 7" ;;
esac

mkdir -p "$root"
exec 9>"$root/lock"
flock -w 1800 9 || fail 1 "can't lock $root/lock; check whether an earlier run hangs"
rm -f "$root"/current/*.cairn.new
now=$(date -u +%FT%H%M%S.%3NZ)

# The time of the first file and the path of the last file in the current series.
began=
last=
for file in "$root"/current/*.cairn; do
  [ -e "$file" ] || continue
  began=${began:-$(basename "$file" .cairn)}
  last=$file
done

# Exit code 8 leaves a backup that may lack the last writes. It is kept, because it may be the last
# one that this cluster gives.
outcome=0

continue_series() {
  code=0
  { errors=$(cairn backup "$root/current/$now.cairn" --after "$last" "$@" 2>&1 >&3) || code=$?; } 3>&1
  # Exit code 3 is routine: the cluster has pruned blocks that the series lacks.
  [ "$code" = 3 ] || [ -z "$errors" ] || printf '%s\n' "$errors" >&2
  case $code in
    0 | 8) outcome=$code ;;
    *) return "$code" ;;
  esac
  cairn backup verify "$root"/current/*.cairn "$@"
}

begin_series() {
  rm -rf "$root/unverified"
  mkdir "$root/unverified"
  outcome=0
  cairn backup "$root/unverified/$now.cairn" "$@" || outcome=$?
  [ "$outcome" = 0 ] || [ "$outcome" = 8 ] || exit "$outcome"
  cairn backup verify "$root/unverified/$now.cairn" "$@"
  [ -z "$began" ] || mv -T "$root/current" "$root/$began"
  mv -T "$root/unverified" "$root/current"
  # Some network shares can't sync a directory.
  sync "$root" 2>/dev/null || true
}

# Keeps the newest series, and the last series of each of the newest days. It counts series instead
# of measuring their age, so a long outage deletes no more. Series that are dated in the future stay
# and do not count: otherwise they would displace the newer ones that a corrected clock names.
rotate() {
  find -H "$root" -mindepth 1 -maxdepth 1 -type d -name '????-??-??T??????.???Z' -printf '%f\n' |
    sort -r |
    awk -F T -v keep="$keep" -v now="$now" '
      $0 > now { next }
      { count++; last_of_day = $1 != day; days += last_of_day; day = $1 }
      count > keep + 0 && !(last_of_day && days <= keep + 0)' |
    while read -r series; do
      rm -rf "${root:?}/$series"
      echo "deleted $root/$series"
    done
}

# The names give the order of a series, so a clock that has stepped back begins a new series.
if [ "${began%%T*}" = "${now%%T*}" ] && expr "$now.cairn" \> "${last##*/}" >/dev/null; then
  result=0
  continue_series "$@" || result=$?
  case $result in
    3) begin_series "$@" ;;
    6)
      begin_series "$@"
      fail 6 "could not continue the series, which is now $root/$began; a new series is in $root/current"
      ;;
    0) ;;
    *) exit "$result" ;;
  esac
else
  begin_series "$@"
fi
[ "$outcome" = 0 ] || exit "$outcome"
rotate
