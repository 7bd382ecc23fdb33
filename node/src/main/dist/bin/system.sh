# shellcheck shell=sh
# What operating systems do in different ways; sourced by the scripts beside it and by the local launcher. POSIX sh.

# lock_descriptor [-n] NUMBER: locks an open file until the shell closes it. With -n, fails instead of waiting. macOS has Perl, but no flock.
lock_descriptor() {
  if command -v flock >/dev/null; then
    flock "$@"
  else
    perl -MFcntl=:flock -e 'open(my $file, ">&=", $ARGV[-1]) or die $!; flock($file, LOCK_EX | (@ARGV > 1 ? LOCK_NB : 0)) or exit 1' -- "$@"
  fi
}

# has_memory MIB ROOT: whether the machine and each control group around this process have that much left. Cached files count as free, and so does
# what the system does not tell. ROOT is the directory with proc and sys.
has_memory() {
  [ -r "$2/proc/meminfo" ] || return 0
  _kib=$(sed -n 's/^MemAvailable: *\([0-9]*\) kB$/\1/p' "$2/proc/meminfo")
  [ -z "$_kib" ] || [ "$_kib" -ge $(($1 * 1024)) ] || return 1
  [ -r "$2/proc/self/cgroup" ] || return 0
  while IFS=: read -r _ _controller _group; do
    case $_controller in
      '') _limit=memory.max _used=anon ;;
      memory) _limit=memory.limit_in_bytes _used=total_rss ;;
      *) continue ;;
    esac
    _group=$_group/
    while [ -n "$_group" ]; do
      _group=${_group%/*}
      _files=$2/sys/fs/cgroup/$_controller$_group
      if [ -r "$_files/$_limit" ] && read -r _most <"$_files/$_limit" && [ "$_most" != max ]; then
        _bytes=$(sed -n "s/^$_used //p" "$_files/memory.stat")
        [ $((_most - ${_bytes:-0})) -ge $(($1 * 1048576)) ] || return 1
      fi
    done
  done <"$2/proc/self/cgroup"
}
