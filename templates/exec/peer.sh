#!/bin/sh
# Prints how a member is installed, so that a new server can be installed like it. It follows installation.sh, existing.sh and settings.sh.
# The script only reads. src/operations/config/joiner/peer.ts describes the output.
# shellcheck disable=SC2012,SC2046,SC2086,SC2154 # The earlier scripts set the variables, and names of units have no spaces.
passed="^(ZOO[A-Z0-9_]*|ZK_[A-Z_]*|JMX[A-Z0-9_]*|KAFKA_[A-Z0-9_]*|LOG_DIR|EXTRA_ARGS|CLASSPATH|JAVA_HOME|_?JAVA_(TOOL_)?OPTIONS|JDK_JAVA_OPTIONS|TZ|LANG|LC_ALL)="

attributes() { stat -L -c "%a %U %G" "$1"; }
# A directory above $1 may keep other users out, and a new host need not have it. The server's group then gets their rights.
private_attributes() {
  mode=0$(stat -L -c %a "$1")
  if [ $((mode & 7)) = 0 ] || is_public "$(dirname "$1")"; then attributes "$1"; return; fi
  printf "%o %s %s\n" $((mode & ~077 | (mode & 7) << 3)) "$(stat -L -c %U "$1")" "$(id -gn "$user")"
}
variable() { printf "%s\n" "$environment" | sed -n "s/^$1=//p"; }
group_names() { for gid do getent group "$gid" | cut -d : -f 1; done; }
copy() {
  [ -f "$2" ] || return 0
  case $1:$(stat -L -c %A "$2") in variable-file:????-??-??) section private "$2"; return ;; esac
  if [ -r "$2" ]; then section "$1" "$(private_attributes "$2")" "$2"; cat "$2"; else section private "$2"; fi
}
# Prints the absolute paths in the flags or settings of its input.
paths_in() { tr " =:," "\n" | sed -n "s|^//*|/|p"; }
unit_property() { case $service in /* | "") ;; *) limited systemctl show -p "$1" -- "$service" ;; esac; }

find_services
process=$(printf "%s\n" "$servers" | while read -r running file; do ! same "$file" "$config" || echo "$running"; done | head -n 1)
select_services "$config" "$process"
case "$undecided " in *" $unit "*) own="$own $unit" ;; esac
service=
for name in $own; do
  [ -z "$(fact "$name" server)" ] || { service=$name; break; }
  # A server that runs beside its stopped unit was started by hand.
  [ "${process:+running }$(fact "$name" ActiveState)" = "running inactive" ] || service=${service:-$name}
done

if [ -n "$process" ]; then
  account=$(sed -n "s/^[UG]id:[[:space:]]*\([0-9]*\).*/\1/p; s/^Groups://p" "$process/status" | xargs)
  arguments=$(words "$process/cmdline") environment=$(words "$process/environ") cwd=$(readlink "$process/cwd")
  written=$(ls -l "$process/fd" | sed -n "s|^l.w.* -> /|/|p")
  launcher=$(launcher_of_process "$process" "$config")
else
  [ -n "$service" ] || exit 0
  account=$(account_of "$service") environment=$(unit_environment "$service") cwd=$(fact "$service" cwd)
  arguments=$(evaluate_service "$service" | sed -n "s/^command //p" | tr -d "\"" | tr -s " " "\n") written="" launcher=""
  # A service that runs as root may change the user itself.
  owner=$(stat -L -c %u "$(setting dataDir "$config")/version-2")
  account=${account:-$owner $(id -G "$owner")}
fi
launcher=${launcher:-$(fact "$service" launcher)}
user=$(id -un "${account%% *}") || exit 0
section account "$user"; group_names $(id -G "$user")
section groups; group_names ${account#* }
section cwd "$cwd"
section launcher "${launcher:-$(launcher_of_config "$config")}"
section arguments; printf "%s\n" "$arguments"
section variables; printf "%s\n" "$environment" | grep -E "$passed"
java=${arguments%%"$newline"*}
home=$(variable JAVA_HOME)
case $java in
  /*) ;;
  *) if [ -x "${home:-/nonexistent}/bin/java" ]; then java=$home/bin/java; else java=$(PATH=$(variable PATH); command -v java); fi ;;
esac
section java "$java"
section conf "$(private_attributes "$conf")" "$conf"

if [ -n "$service" ]; then
  script=$(fact "$service" SourcePath)
  case $service in /*) script=$service ;; esac
  section service "${service##*/}"
  if [ -n "$script" ]; then
    copy init-script "$script"
    for file in "/etc/default/${script##*/}" "/etc/sysconfig/${script##*/}"; do copy variable-file "$file"; done
  else
    copy unit "$(fact "$service" FragmentPath)"
    unit_property ExecStartPre,ExecStart,ExecStartPost,ExecReload,ExecStop,ExecStopPost | paths_in | sort -u | while IFS= read -r file; do
      case $file in /bin/* | /sbin/* | /usr/bin/* | /usr/sbin/* | */zkServer.sh | */zookeeper-server-st*) continue ;; esac
      [ ! -f "$file" ] || [ "$(head -c 2 "$file")" != "#!" ] || copy file "$file"
    done
    unit_property ExecStartPre,ExecStart,ExecStartPost | grep -v ignore_errors=yes | paths_in | while IFS= read -r file; do
      [ ! -f "$file" ] || [ ! -x "$file" ] || section program "$file"
    done
  fi
  # The drop-ins in service.d apply to all units of the host.
  for file in $(fact "$service" DropInPaths); do case $file in */service.d/* | /run/systemd/generator*) ;; *) copy drop-in "$file" ;; esac; done
  facts "$service" EnvironmentFiles | while IFS= read -r pattern; do
    IFS=
    for file in $pattern; do copy variable-file "$file"; done
  done
  # zkEnv.sh reads its files from this directory, even if the configuration is elsewhere.
  directory=$(variable ZOOCFGDIR)
  directory=$(fact "$service" option | grep . || printf "%s\n" "${directory:-${launcher%/*/*}/conf}")
  case $launcher in */zkServer.sh)
    same "$directory" "$conf" || for name in zookeeper-env.sh java.env logback.xml log4j.properties; do copy file "$directory/$name"; done ;;
  esac
  [ "${cwd:-/}" = / ] || section directory "$(attributes "$cwd")" "$cwd"
elif [ -n "$launcher" ] && [ -n "$environment" ]; then
  section by-hand "$(sed -n "s/^Max open files *\([0-9]*\).*/\1/p" "$process/limits")"
  case $account in "0 "*) account=$(owner_account "$launcher" "$conf") ;; esac
  # Flags that this command lacks came from the caller.
  printf "%s\n" "$environment" | grep -E "$passed|^PATH=" | grep -v "^ZOOCFG" |
    evaluate_launcher "$account" "$cwd" "$launcher" "$conf" "${config##*/}" | sed -n "s/^command //p"
fi

flags=$(printf "%s\n" "$arguments" "$(variable "[A-Z_]*JAVA_[A-Z_]*OPTIONS" | tr " " "\n")" | grep -e "^-[DXaj]" -e "^@")
printf "%s\n" "$flags" | while IFS= read -r flag; do
  printf "%s\n" "${flag#@}" | paths_in | while IFS= read -r file; do
    case $newline$written$newline in *"$newline$file$newline"*) continue ;; esac
    case $flag:$file in
      -X*) ;;
      -Dlog*.configuration*.xml | -Dlog*.configuration*.properties | -Dlog*.configuration*.yaml) copy file "$file" ;;
      *) [ ! -f "$file" ] || section needed "$file" ;;
    esac
  done
done
# These are the directories in which the server writes its logs, dumps and pid file.
{
  printf "%s\n" "$written"
  { printf "%s\n" "$flags" | grep -e "^-X" -e "^-D[^=]*[Dd]ir="; variable ZOOPIDFILE; unit_property PIDFile,ReadWritePaths; } | paths_in
} | while IFS= read -r path; do
  [ -d "$path" ] || path=${path%/*}
  case $path in "" | /dev | /dev/* | /proc/* | /sys/* | /tmp | /var/tmp | /run | /var/run | */hsperfdata_* | */version-2) continue ;; esac
  [ -z "$(find "$path/" -maxdepth 0 \( -user "$user" -o -perm -g+w \))" ] || (cd "$path" && pwd)
done | sort -u | while IFS= read -r path; do section directory "$(attributes "$path")" "$path"; done
