#!/bin/sh
# Finds the ZooKeeper servers among the processes of a host or a container. It precedes installation.sh and survey.sh.
# shellcheck disable=SC2013,SC2034,SC3013 # Process directories have plain names, and every shell has -ef.
newline="
"
words() { tr "\n\0" " \n" <"$1"; }
setting() { sed -n "s/[[:space:]]*\$//; /^[[:space:]]*$1[[:space:]]*[=:[:space:]][[:space:]]*/{s///;h;}; \${x;p;}" <"$2"; }
absolute() { case $1 in /* | "") printf "%s\n" "$1" ;; *) [ -z "$2" ] || printf "%s\n" "$2/$1" ;; esac; }
same() { [ -n "$1" ] && { [ "${1%/}" = "${2%/}" ] || [ "$1" -ef "$2" ]; }; }

# Prints "/proc/PID CONFIG" for each server. Wrappers such as sudo and tini repeat the arguments, but are not java.
list_servers() {
  for file in $(grep -l "zookeeper[.]server[.].*Mai[n]" /proc/[0-9]*/cmdline); do
    # The Java of a trial start has the server's arguments. Every user can see that its root is the view of trial.sh.
    ! grep -q "^zkops / " "${file%/*}/mounts" || continue
    program="java[^/]*\$"
    ! grep -qx java "${file%/*}/comm" || program=.
    words "$file" | sed -n "1{\\,$program,!q;}; /^org[.]apache[.]zookeeper[.]server[.].*Main\$/{n;p;q;}" | {
      IFS= read -r name || exit
      printf "%s %s\n" "${file%/*}" "$(absolute "$name" "$(readlink "${file%/*}/cwd")")"
    }
  done
}

# Prints the places in which packages, archives and images keep the configuration. The files need not exist.
usual_configs() {
  printf "%s/zoo.cfg\n" "${ZOOCFGDIR:-}" "${ZOO_CONF_DIR:-}" /etc/zookeeper/conf /etc/zookeeper /data/conf /conf /opt/bitnami/zookeeper/conf \
    /opt/zookeeper/*/conf /usr/lib/zookeeper/conf
  for _top in /opt /usr/local /srv /data /app /apps /root /home/* ""; do printf "%s/zoo.cfg\n" "$_top"/*zookeeper*/conf; done
  printf "%s\n" /etc/kafka/zookeeper.properties /opt/kafka*/config/zookeeper.properties /usr/local/kafka*/config/zookeeper.properties \
    /pulsar/conf/zookeeper.conf /opt/*pulsar*/conf/zookeeper.conf
}
