# shellcheck shell=sh
# Relays TCP connections over standard input and output, one at a time. Arguments: MARK HOST.
# src/net/relay/relay.ts describes the protocol. The script runs in bash where that exists, and otherwise uses nc.
# Process 1 of a container may be the JVM, which reaps no orphans, so every process here has a parent that waits for it.
# shellcheck disable=SC2016,SC2046,SC2059,SC3025 # A request arrives as a printf format, and wc may pad its count.
mark=$1 host=$2
LC_ALL=C; export LC_ALL
# If the route breaks without closing the input, bash stops waiting for the next connection after this many seconds.
TMOUT=300
say() { echo "$mark $*" >&7; }
fail() { echo "$*" >&2; exit 1; }

# Skips what a closed connection has left unread.
next() {
  while read -r word port use; do [ "$word" != "$mark" ] || return 0; done
  return 1
}

# Standard error may be closed, which must not end a shell that still has children.
interrupted() { trap '' PIPE; say cut; }

# Waits for the latest background job, which reads from the server, and copies the input to descriptor 3 meanwhile.
# At the end of the input, the server has one more second to respond, which tells a late request from a silent server.
supervise() {
  reader=$!
  {
    trap 'kill -9 $!; wait; exit' TERM
    cat <&4 >&3 &
    wait $! || exit
    interrupted
    sleep 1 &
    wait $!
    kill $reader
  } >/dev/null &
  wait $reader || [ $? -lt 126 ] || interrupted
  kill $!
  wait
}

if [ "${3-}" = bash ]; then
  connect() { exec 3<>"/dev/tcp/$1/$port"; }
  stream() { cat <&3 & supervise; }
  request() { (printf "$message" >&3; exec cat <&3) & supervise; }
else
  command -v nc >/dev/null || fail 'neither bash nor nc is installed'
  # The server logs a warning for a connection without data, so the kernel's tables are tried before a probe.
  listens() {
    for table in /proc/net/tcp6 /proc/net/tcp; do
      while read -r _ bound _ state _; do
        case $state in st) continue ;; 0A) ;; *) break ;; esac
        case ${bound%:*} in *0100007F) ;; *[!0]*) continue ;; esac
        [ $((0x${bound#*:})) != "$port" ] || return 0
      done <$table
    done 2>/dev/null
    return 1
  }
  connect() {
    [ "$1" = 127.0.0.1 ] && listens || nc -z "$1" "$port" 2>/dev/null || nc -w 1 "$1" "$port" </dev/null >/dev/null
  }
  # Most versions of nc outlive their connection until their input ends.
  request() { printf "$message" | nc "$address" "$port" & exec 3>/dev/null; supervise; }
  # A stream keeps the input until that ends, so it is the last connection. BusyBox's cat would lock the pipe to nc.
  single=once
  stream() {
    shell=$(exec sh -c 'echo $PPID')
    trap 'supervise; exit' USR1
    { dd bs=65536 <&4 && interrupted && kill -USR1 "$shell"; } | nc "$address" "$port" &
    exec >/dev/null 3>&1
    wait
  }
fi

if [ -t 0 ] || [ -t 1 ]; then fail 'it allocates a terminal: remove -t'; fi
exec 4<&0 5>&1 7>&2
echo "$mark"
next || fail 'it does not forward standard input: add -i'
while say ready && next; do
  result=refused
  for address in 127.0.0.1 "$host"; do
    if connect "$address"; then result=open; break; fi
  done
  last=; [ "$result $use" != "open stream" ] || last=${single-}
  say $result "$last"
  if [ $result != open ] || [ "$use" = probe ]; then say closed 0
  elif [ "$use" = request ] && ! read -r message; then say cut; say closed 0
  else "$use" 2>/dev/null | tee /dev/fd/6 6>&1 >&5 | say closed $(wc -c)
  fi
  exec 3>&-
  [ -z "$last" ] || break
done
say end
