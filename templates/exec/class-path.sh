#!/bin/sh
# Prints the jars that a server runs: class-path.sh PID. The script only reads.
# Open files are the better evidence, because a link may have been switched to another release since the start. Root in a
# container cannot see them, and reads the command line.
process=/proc/$1

open_jars() {
  for descriptor in "$process"/fd/*; do
    jar=$(readlink "$descriptor")
    case $jar in */jre/lib/* | */jrt-fs.jar) ;; *.jar) printf "%s\n" "$jar" ;; esac
  done
}
named_jars() {
  tr "\000" "\n" <"$process/cmdline" | sed -En "/^--?(cp|class-?path)\$/{n;p;}" | tr : "\n" | while IFS= read -r entry; do
    case $entry in
      /*/\*) for jar in "${entry%\*}"*.jar; do readlink -f "$jar"; done ;;
      /*.jar) readlink -f "$entry" ;;
    esac
  done
}

jars=$(open_jars)
section jars
printf "%s\n" "${jars:-$(named_jars)}" | while IFS= read -r jar; do
  # In Debian's package, only a link to the jar names the release.
  case $jar in */zookeeper.jar) for link in "${jar%.jar}"-[0-9]*.jar; do [ "$(readlink -f "$link")" != "$jar" ] || jar=$link; done ;; esac
  [ ! -r "$jar" ] || printf "%s\n" "$jar"
done
exit 0
