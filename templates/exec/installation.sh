#!/bin/sh
# Functions that find out how the ZooKeeper servers of a host are installed. They follow account.sh and processes.sh, and only read.
# installationLibrary() in src/datadir/installation/script.ts joins the files, and sets "services_awk" and "launcher_script".
#
#   find_services [thorough]            sets "servers" and "services", which the other functions need
#   fact NAME KEY                       prints a fact of a service
#   list_configs                        prints the configurations of all servers and services, and those in the usual places
#   list_installations                  prints the record of the whole host
#   select_services CONFIG [/proc/PID]  sets "own" and "undecided" to the services of one server
#   describe_services, describe_start   print the record of that server
#   evaluate_service NAME               prints what its zkServer.sh would start
#
# A record has lines "NAME KEY VALUE". NAME is a unit, the path of an init script, or "host".
# src/datadir/installation/record.ts lists the keys.
# shellcheck disable=SC2013,SC2016,SC2046,SC2086,SC2154 # Inner shells expand their variables, and names of units have no spaces.

has_systemd() { [ -d /run/systemd/system ]; }
# The timeout of BusyBox leaves an orphan, which process 1 of a container may not reap.
has_timeout() { timeout --version >/dev/null 2>&1; }
limited() { if has_timeout; then timeout 20 "$@"; else "$@"; fi; }
prefixed() { while IFS= read -r _line; do printf "%s %s\n" "$1" "$_line"; done; }

# Sets "containing" to the service in whose control group the process $1 is. That need not be a service of the server.
containing_unit() {
  containing=
  while IFS= read -r _line; do
    case $_line in 0::*.service* | *:name=systemd:*.service*) _line=${_line%%.service*}; containing=${_line##*/}.service ;; esac
  done <"$1/cgroup"
}

# Adds the unit of a unit file or a drop-in to "names".
add_candidate() {
  _name=${1%.d/*.conf}
  _name=${_name##*/}
  case $_name in "" | [-.@]* | *[!A-Za-z0-9:_.@\\-]* | zkops-* | ssh.service | sshd.service | cron.service | user@*) return ;; esac
  case "$names " in *" $_name "*) ;; *) names="$names $_name" ;; esac
}
# Sets "names" to the services that may run ZooKeeper. Their text only selects them: systemd says what they run.
# A thorough search adds all units of the administrator, because a wrapper script can have any name.
find_candidates() {
  _thorough=$1 names=
  for _word in $servers; do
    case $_word in /proc/[0-9]*) containing_unit "$_word"; add_candidate "$containing" ;; esac
  done
  set --
  for _directory in /etc/systemd/system /run/systemd/system /run/systemd/generator* /usr/local/lib/systemd/system; do
    for _file in "$_directory"/*.service "$_directory"/*.service.d/*.conf; do
      [ -f "$_file" ] || continue
      case ${_file#"$_directory"} in
        *zookeeper* | *zk*) add_candidate "$_file" ;;
        *) if [ -n "$_thorough" ] && [ ! -h "$_file" ]; then add_candidate "$_file"; else set -- "$@" "$_file"; fi ;;
      esac
    done
  done
  _vendor=/lib/systemd/system
  [ -d $_vendor ] || _vendor=/usr$_vendor
  for _file in $(grep -lis -e zookeeper -e zkServer -e "zoo[.]cfg" /dev/null "$@" $_vendor/*.service); do add_candidate "$_file"; done
}

show_units() {
  limited env TZ=UTC systemctl show --all --no-pager -p Id,LoadState,ActiveState,SubState,UnitFileState,FragmentPath,DropInPaths,SourcePath \
    -p NRestarts,InactiveExitTimestamp,ActiveExitTimestampMonotonic,ExecMainStartTimestampMonotonic,ExecMainExitTimestampMonotonic \
    -p Type,RemainAfterExit,Transient,MainPID,ControlPID,ControlGroup,PIDFile,ExecStart,ExecStartEx,WorkingDirectory \
    -p WantedBy,RequiredBy,BoundBy,UpheldBy,TriggeredBy,MemoryMax \
    -p Requires,ExecStartPre \
    -p User,Group,SupplementaryGroups,DynamicUser,Environment,EnvironmentFile,EnvironmentFiles -- "$@"
}
judge_services() { printf "%s\n" "$servers" "$1" | awk "$services_awk"; }

# systemd does not list an instance that is stopped and disabled. Such instances are found by the files that depend on their name.
template_instances() {
  judge_services "$(show_units "${1%.service}INSTANCE.service")" |
    sed -n "s/^[^ ]* config //p; s/^[^ ]* EnvironmentFiles //p" | grep INSTANCE | while IFS= read -r _path; do
    _before=${_path%%INSTANCE*} _after=${_path#*INSTANCE}
    _after=${_after%%INSTANCE*}
    set +f
    for _file in "$_before"*"$_after"; do
      _instance=${_file#"$_before"}
      [ ! -e "$_file" ] || printf "%s\n" "${1%.service}${_instance%"$_after"}.service"
    done
  done | grep "^[A-Za-z0-9:_.@-]*\$"
}

# Changes the options and variables of its subshell.
list_units() {
  thorough=$1
  find_candidates "$thorough"
  set -f
  set --
  for name in $names; do
    case $name in
      *@.service) set -- "$@" "${name%.service}*.service" ${thorough:+$(template_instances "$name")} ;;
      *) set -- "$@" "$name" ;;
    esac
  done
  [ $# != 0 ] || exit 0
  shown=$(show_units "$@" 2>&1) && judge_services "$shown" && exit
  printf "host problem %s\n" "$(printf "%s\n" "$shown" | grep -v "^[A-Za-z]*=" | grep . | tail -n 1)"
  printf "%s\n" $names | sed -n "/zookeeper/b named; /^zk/!d; :named
    s/\$/ runs maybe/p"
}

list_init_scripts() {
  _scripts=$(grep -lis -e zookeeper -e zkServer /etc/init.d/*) || [ -n "$_scripts" ] || return 0
  judge_services "$(printf "%s\n" "$_scripts" | sed "/ /d; s/.*/Id=&\\${newline}ExecStart=& start\\$newline/")"
}

# The search is always thorough if no server runs.
# Callers must not print "services" itself, because it contains the environment of each service.
find_services() {
  servers=$(list_servers)
  [ -n "$servers" ] || set -- thorough
  if has_systemd; then services=$(list_units "${1:-}"); else services=$(list_init_scripts); fi
  service_names=
  each_fact add_service_name
  for _name in $service_names; do
    look_up "$_name" server; _server=$fact_value
    [ -n "${1:-}" ] || [ -z "$_server" ] || continue
    services=$services$newline$(account_of "$_name" | prefixed "$_name account")
    # The launcher's answer replaces what was derived from its arguments.
    if [ -n "${1:-}" ] && [ -z "$_server" ]; then
      services=$services$newline$(evaluate_service "$_name" | prefixed "$_name")
    fi
  done
}

# Calls a function with the arguments and each line of "services". A health check runs these functions, so they start no process.
each_fact() {
  _options=$- IFS=$newline
  set -f
  for _line in $services; do "$@" "$_line"; done
  unset IFS
  case $_options in *f*) ;; *) set +f ;; esac
}
add_service_name() { case ${1#* } in "runs "*) service_names="$service_names ${1%% *}" ;; esac; }
keep_value() { case $2 in "$1"*) fact_value=${2#"$1"} ;; esac; }
print_value() { case $2 in "$1"*) printf "%s\n" "${2#"$1"}" ;; esac; }
print_public() { case ${1#* } in "variable "* | "export "*) ;; *) printf "%s\n" "$1" ;; esac; }
facts() { each_fact print_value "$1 $2 "; }
# Sets "fact_value". The last value counts.
look_up() { fact_value=; each_fact keep_value "$1 $2 "; }
fact() { look_up "$1" "$2"; [ -z "$fact_value" ] || printf "%s\n" "$fact_value"; }

group_id() { case $1 in *[!0-9]*) getent group "$1" | cut -d : -f 3 ;; *) echo "$1" ;; esac; }
# Prints "UID GID GID..." for a service whose user is known. The first group is the primary one.
account_of() (
  user=$(fact "$1" user) group=$(fact "$1" Group)
  [ -n "$user" ] || exit
  if uid=$(id -u -- "$user"); then groups=$(id -G -- "$user")
  else case $user in *[!0-9]*) exit ;; *) uid=$user groups=$user ;; esac; fi
  [ -z "$group" ] || groups="$(group_id "$group") $(echo "$groups " | cut -d " " -f 2-)"
  for group in $(fact "$1" SupplementaryGroups); do groups="$groups $(group_id "$group")"; done
  echo $uid $groups
)

login_environment() { getent passwd "${1%% *}" | { IFS=: read -r _user _ _ _ _ _home _ && printf "%s\n" "USER=$_user" "LOGNAME=$_user" "HOME=$_home"; }; }
# Prints the variables that systemd passes to every unit. systemctl quotes a value with special characters as $'…'.
# A line without "=" stands for what could not be read, such as a value with a control character.
manager_environment() {
  has_systemd || return 0
  { limited systemctl show-environment || echo unread; } | sed "/^[^=]*=[\$]'.*'\$/!b
    s/=[\$]'/=/; s/'\$//
    /^\([^\\]*[\\][\\']\)*[^\\]*\$/!s/=.*//
    s/[\\]\(.\)/\1/g"
}
unit_environment() {
  manager_environment | grep "="
  facts "$1" variable
  facts "$1" export
}

# Prints the account for reading the launcher $1 with the shell files in the directory $2: their owner's, or nobody's if
# root owns them all. They may run the code of any user, so it is never root. Prints nothing if they have several owners.
owner_account() (
  owner=$(stat -L -c %u "$1" "${1%/*}" "${1%/*}/zkEnv.sh" "$2" "$2/zookeeper-env.sh" "$2/java.env" | sort -u | grep -vx 0)
  case $owner in
    "") echo 65534 65534 ;;
    *[!0-9]*) ;;
    *) echo "$owner $(id -G "$owner" || echo "$owner")" ;;
  esac
)

# evaluate_launcher ACCOUNT DIRECTORY LAUNCHER OPTION ARGUMENT prints the facts "config", "pidPath", "logDirectory" and "command".
# It reads the environment from standard input, so that no command line shows it. Only root and that account can call it.
# OPTION becomes ZOOCFGDIR, because zkEnv.sh does not see the launcher's arguments when launcher.sh sources it.
evaluate_launcher() {
  grep -q "zkEnv[.]sh" "$3" || return 0
  { echo PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin; grep "^[A-Za-z_].*="; [ -z "$4" ] || printf "ZOOCFGDIR=%s\n" "$4"; } | tr "\n" "\0" |
    as_account "$1" $(! has_timeout || echo timeout 20) bash -c "$launcher_script" "$3" "${2:-/}" print-cmd ${5:+"$5"} |
    sed -n "/^zkops config \//b fact; /^zkops pidPath \//b fact; /^zkops logDirectory ./b fact; /^zkops /d
      /org[.]apache[.]zookeeper[.]server[.].*Mai[n]/s/^/command /p; d; :fact
      s/^zkops //; s/\/bin\/[.][.]\//\//; p"
}
evaluate_service() (
  launcher=$(fact "$1" launcher) account=$(account_of "$1") config=$(fact "$1" config)
  case $launcher in */zkServer*) ;; *) exit 0 ;; esac
  case $(fact "$1" option)$(fact "$1" argument) in *[\$\`]*) exit 0 ;; esac
  case $account in "" | "0 "*) account=$(owner_account "$launcher" "${config%/*}") ;; esac
  { login_environment "$account"; unit_environment "$1"; } |
    evaluate_launcher "$account" "$(fact "$1" cwd)" "$launcher" "$(fact "$1" option)" "$(fact "$1" argument)"
)
# Evaluates the launcher $1 with the configuration $2, for a server without a service. Links are resolved before the owners are checked.
evaluate_unmanaged() (
  case $1 in */zkServer*) ;; *) exit 0 ;; esac
  launcher=$(readlink -f "$1") directory=$(readlink -f "${2%/*}")
  account=$(owner_account "$launcher" "$directory")
  # A caller that owns the data is the server's user.
  [ "$account" != "65534 65534" ] || [ "$(id -u)" = 0 ] || [ ! -O "$(setting dataDir "$2")/version-2" ] || account="$(id -u) $(id -g)"
  login_environment "$account" | evaluate_launcher "$account" / "$launcher" "$directory" "${2##*/}"
)

# Prints the launcher in the directory $1, for the configuration $2.
launcher_in() {
  case $2 in *.properties) set -- "$1/zookeeper-server-start.sh" "$1/zookeeper-server-start" ;; *) set -- "$1/zkServer.sh" ;; esac
  for _file do [ ! -f "$_file" ] || { printf "%s\n" "$_file"; return; }; done
  return 1
}
# The launchers put paths of the form BIN/../lib on the class path.
launcher_of_process() {
  _bin=$({ words "$1/cmdline"; words "$1/environ" | sed -n "s/^CLASSPATH=//p"; } | tr : "\n" | sed -n "/^-/d; s/\(bin\)\/[.][.]\/.*/\1/p" | head -n 1)
  [ -n "$_bin" ] && _bin=$(absolute "${_bin#./}" "$(readlink "$1/cwd")") &&
    { launcher_in "$_bin" "$2" || launcher_in "$_bin" zoo.cfg || launcher_in "$_bin" .properties; }
}
launcher_of_config() {
  case $1 in
    */bin/../*) launcher_in "${1%%/../*}" "$1" ;;
    /etc/zookeeper/*) launcher_in /usr/share/zookeeper/bin "$1" || launcher_in /usr/lib/zookeeper/bin "$1" ;;
    /etc/kafka/*) launcher_in /usr/bin "$1" ;;
    */etc/kafka/*) launcher_in "${1%/etc/kafka/*}/bin" "$1" ;;
    /*/*) launcher_in "${1%/*/*}/bin" "$1" ;;
  esac
}
# Prints the names of the ZooKeeper jars that belong to the launcher $1.
jars_of() (
  home=${1%/bin/*}
  [ "$home" != /usr/share/zookeeper ] || home=/usr/share/java
  for directory in "" /lib /libs /share/zookeeper /share/java/kafka /build /zookeeper-server/target; do
    for file in "$home$directory"/*zookeeper-[0-9]*.jar "$home$directory"/*zookeeper-prometheus*.jar; do [ ! -e "$file" ] || printf "%s\n" "${file##*/}"; done
  done
)

service_configs() {
  for _name in $service_names; do fact "$_name" config; done
  # service.sh notes the configuration of a server that it has stopped.
  for _note in /run/zkops-launch.* /tmp/zkops-launch.*; do [ ! -O "$_note" ] || [ -h "$_note" ] || head -n 1 "$_note"; done
}
list_configs() {
  { printf "%s\n" "$servers" | cut -d " " -f 2-; service_configs; usual_configs; } | while IFS= read -r _file; do
    [ ! -f "$_file" ] || printf "%s\n" "$_file"
  done | awk '!seen[$0]++'
}

print_services() {
  ! has_systemd || echo "host systemd yes"
  each_fact print_public
}
list_installations() {
  print_services
  printf "%s\n" "$servers" | sed -n "s/^\/proc\//host server /p"
  list_configs | prefixed "host config"
}

select_services() {
  own="" undecided=""
  for _name in $service_names; do
    look_up "$_name" config; _config=$fact_value
    look_up "$_name" server; _server=$fact_value
    if [ "/proc/$_server" != "${2:-}" ] && [ -n "$_config" ] && ! same "$_config" "$1"; then continue; fi
    look_up "$_name" runs
    if [ "$fact_value" = yes ] && [ -n "$_config$_server" ]; then own="$own $_name"; else undecided="$undecided $_name"; fi
  done
}
jars_of_config() (
  select_services "$1"
  launcher=$(launcher_of_config "$1")
  for name in $own; do look_up "$name" launcher; launcher=${fact_value:-$launcher}; done
  [ -z "$launcher" ] || jars_of "$launcher"
)
# Prints the files that define the services "own" and "undecided".
service_files() {
  for _name in $own $undecided; do
    fact "$_name" FragmentPath
    look_up "$_name" DropInPaths
    [ -z "$fact_value" ] || printf "%s\n" $fact_value
    facts "$_name" EnvironmentFiles
  done
}
describe_services() {
  print_services
  for _name in $own; do printf "host own %s\n" "$_name"; done
  for _name in $undecided; do printf "host undecided %s\n" "$_name"; done
}
# describe_start CONFIG [/proc/PID] prints the launcher, the parent and the pid file. It reads the data directory.
describe_start() (
  config=$1 process=${2:-}
  service=
  for name in $own; do [ -n "$service" ] && [ -z "$(fact "$name" server)" ] || service=$name; done
  if [ -n "$process" ] && launcher=$(launcher_of_process "$process" "$config"); then origin=process
  elif launcher=$(fact "$service" launcher); [ -n "$launcher" ]; then origin=unit
  else launcher=$(launcher_of_config "$config") origin=configuration; fi
  [ -z "$launcher" ] || printf "host launcher %s %s\n" $origin "$launcher"
  if [ -n "$launcher" ] && [ -z "$process" ]; then jars_of "$launcher" | prefixed "host jar"; fi
  usual_pid_file=$(setting dataDir "$config")/zookeeper_server.pid
  # For a running server, the launcher is needed only to locate the pid file.
  if [ -z "$service" ] && [ "/proc/$(head -c 20 "$usual_pid_file")" != "$process" ]; then
    services=$(evaluate_unmanaged "$launcher" "$config" | prefixed host)
    printf "%s\n" "$services"
  fi
  if [ -n "$process" ]; then
    parent=$(sed -n "s/^PPid:[[:space:]]*//p" "$process/status")
    printf "host parent %s %s\n" "$parent" "$(cat "/proc/$parent/comm")"
    environment=$(words "$process/environ") output=$(readlink "$process/fd/1" | tr -dc 0-9)
    if printf "%s\n" "$environment" | grep -qx "JOURNAL_STREAM=[0-9]*:$output"; then
      containing_unit "$process"
      printf "host journal %s\n" "$containing"
    fi
    pid_file=$(printf "%s\n" "$environment" | sed -n "s/^ZOOPIDFILE=//p") cwd=$(readlink "$process/cwd")
  fi
  for file in "${pid_file:-}" "$(fact "${service:-host}" pidPath)" "$(fact "$service" PIDFile)" "$usual_pid_file"; do
    file=$(absolute "$file" "${cwd:-}")
    [ -f "$file" ] || continue
    pid=$(head -c 20 "$file" | sed -n "1s/^ *\([0-9][0-9]*\)[[:space:]]*\$/\1/p") names=nothing
    if [ "/proc/$pid" = "$process" ]; then names=server; elif [ -n "$pid" ] && [ -d "/proc/$pid" ]; then names=other; fi
    printf "host pidFile %s %s %s %s\n" "$(stat -L -c %u "$file")" "${pid:--}" $names "$file"
    break
  done
)
