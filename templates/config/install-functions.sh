# The PATH of a systemd service.
service_path=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin

config=$conf/zoo.cfg

has_data() { [ -n "$(ls -A "$1/version-2" 2>/dev/null)" ]; }
# A server that was only started, such as the sample of Debian's zookeeperd, has nothing but snapshot.0.
has_transactions() { has_data "$1" && [ "$(ls -A "$1/version-2")" != snapshot.0 ]; }
# Debian's myid is a symbolic link, which every package upgrade restores, so the link's target is written.
put() { write_file "$2" "$(user_owner)" 640 <"$1"; }
user_owner() { echo "$(id -u "$user"):$(id -g "$user")"; }

# Prints the entries of directory $1 that are not a ZooKeeper server's.
foreign_entries() (
  for entry in "$1"/* "$1"/.[!.]*; do
    [ -e "$entry" ] || [ -L "$entry" ] || continue
    case ${entry##*/} in
      version-2* | myid | initialize | zookeeper_server.pid | zkops-undo | zkops-restore.json | lost+found | .snapshot | .keep) continue ;;
    esac
    [ "$1" != "$conf" ] || case ${entry##*/} in
      zoo* | java.env* | environment | log4j.properties | logback.xml | configuration.xsl) continue ;;
      install.sh | "$unit" | *jaas* | *.jks | *.p12 | *.pem | *.crt | *.key | *.keytab) continue ;;
      # Debian's package keeps its sample in conf and conf_example.
      *) [ ! -e "$entry/zoo.cfg" ] || continue ;;
    esac
    # The server's other directories may be inside this one. They are checked separately.
    case $entry in "$conf" | "$data" | "$logs") continue ;; esac
    case "$conf//$data//$logs" in "$entry"/* | *//"$entry"/*) foreign_entries "$entry" ;; *) printf '%s\n' "$entry" ;; esac
  done
)

# A new owner or mode would lock other services out of directory $1, which flag $2 selects.
refuse_shared_directory() {
  entries=$(foreign_entries "$1")
  [ -n "$entries" ] || return 0
  # The server's user may keep other files in a directory of its own, which then stays as it is.
  owners=$(printf '%s\n' "$1" "$entries" | tr '\n' '\0' | xargs -0 stat -L -c %U 2>/dev/null | sort -u)
  [ "$owners" != "$user" ] || return 0
  fail "$1 contains ${entries%%
*}, which is not a file of this server. Nothing was changed. Generate the files with $2 ${1%/}/zookeeper"
}

make_user() {
  ! id "$user" >/dev/null 2>&1 || return 0
  if getent group "$user" >/dev/null; then set -- --gid "$user"; else set -- --user-group; fi
  useradd --system "$@" --home-dir "$data" --shell /usr/sbin/nologin "$user"
}

make_directories() {
  for directory in "$conf" "$data" "$logs"; do
    point=$(unmounted_above "$directory")
    [ -z "$point" ] || fail "$directory belongs on $point, which is not mounted. Nothing was changed. Run: mount $point"
  done
  ${peers_conf:-false} || refuse_shared_directory "$conf" --conf-dir
  refuse_shared_directory "$data" --data-dir
  refuse_shared_directory "$logs" --log-dir
  # Only the scripts that include install-service.sh have this function.
  ! command -v make_accounts >/dev/null || make_accounts
  make_user
  for directory in "$conf" "$data" "$data/version-2" "$logs" "$logs/version-2"; do
    if [ "$directory" = "$conf" ] && ${peers_conf:-false}; then continue; fi
    [ "${directory##*/}" = version-2 ] || [ -z "$(foreign_entries "$directory")" ] || continue
    # Debian's zkCli.sh reads the file "environment" for every user.
    if [ -e "$directory/environment" ] || [ -e "$directory/conf/environment" ]; then mode=755; else mode=750; fi
    set_directory "$directory" "$(user_owner)" "$mode"
    as_account "$(account_of_user "$user")" test -w "$directory" || fail "the user $user cannot reach $directory. Allow it to enter the parent directories."
  done
}

# "systemctl enable --now" would report success and leave another server running.
refuse_other_server() {
  systemctl is-active --quiet "$unit" 2>/dev/null || return 0
  running=$(cat /proc/[0-9]*/cmdline 2>/dev/null | tr '\0' '\n' | grep -aF "/${config##*/}" | tr '\n' '\0' | xargs -0r readlink -f) || :
  if [ "${myid:-}" = "$id" ] && printf '%s\n' "$running" | grep -qxF "$(readlink -f "$config")"; then return; fi
  fail "$unit is running another server, such as the sample that Debian's zookeeperd starts. If no client uses it, run: systemctl stop $unit"
}

# Runs a command with the user and environment of the unit. The variables may be secret, so none is an argument.
as_service() (
  # shellcheck disable=SC2016 # The inner shell expands the variables.
  cd / && printf '%s\n' "$variables" | as_account "$service_account" env -i PATH="$service_path" \
    sh -c 'while IFS= read -r line; do [ -z "$line" ] || export "$line"; done; exec "$@"' sh "$@"
)

# Prints each word of the input on a line, without its quotes.
split_words() {
  awk '{
    word = quote = ""
    for (i = 1; i <= length($0); i++) {
      c = substr($0, i, 1)
      if (c == "\\" && quote != "\047") word = word substr($0, ++i, 1)
      else if (c == quote) quote = ""
      else if (quote == "" && (c == "\"" || c == "\047")) quote = c
      else if (quote != "" || c !~ /[ \t]/) word = word c
      else if (word != "") { print word; word = "" }
    }
    if (word != "") print word
  }'
}

# Release lines differ in which words of the command they quote.
unquoted() { printf '%s\n' "$1" | tr -d "\"'"; }
# Prints the last word of $2 that starts with $1, which is the one that Java uses.
last_flag() { unquoted "$2" | tr -s ' \t' '[\n*]' | name=$1 awk 'index($0, ENVIRON["name"]) == 1 { last = $0 } END { print last }'; }

# Asks zkServer.sh for the command that the installed unit would run, and compares it with zoo.cfg and java.env.
check_launcher() {
  text=$(systemctl cat "$unit" 2>/dev/null) || text=$(cat "/etc/systemd/system/$unit")
  values() { printf '%s\n' "$text" | sed -n "s/^$1=//p"; }
  start=$(values ExecStart | tail -n 1 | split_words)
  script=$(echo "$start" | head -n 1)
  if [ "${script##*/}" != zkServer.sh ] || echo "$start$(values Environment)" | grep -q '[%$]'; then
    ${like_peers:-false} || echo "Not checked: $unit does not run zkServer.sh with fixed arguments. It must start the server with $config and the flags in $conf/java.env."
    return
  fi
  hint="--zookeeper-home set to the installation directory (/usr/share/zookeeper for Debian's package)."
  [ -x "$script" ] || fail "$script is missing or not executable. Install ZooKeeper there, or generate the files with $hint"
  variables=$({
    values Environment
    values EnvironmentFile | while read -r file; do grep -hs '^[A-Za-z_0-9]*=' "${file#-}" | sed "/[\"']/!s/.*/'&'/"; done
  } | split_words | sed -n '/^[A-Za-z_][A-Za-z_0-9]*=/p')
  # shellcheck disable=SC2046 # Each group is a word.
  service_account=$(account_of_user "$user" $(values Group) $(values SupplementaryGroups))
  set -- "$script"
  while read -r word; do
    case $word in '') ;; start | start-foreground) set -- "$@" print-cmd ;; *) set -- "$@" "$word" ;; esac
  done <<WORDS
$(echo "$start" | tail -n +2)
WORDS
  output=$(as_service "$@" 2>&1) || fail "$script fails for the user $user: $(echo "$output" | tail -n 1)"
  command=$(printf '%s\n' "$output" | grep -F QuorumPeerMain | tail -n 1)
  words=$(printf '%s\n' "$command" | split_words)
  java=$(printf '%s\n' "$words" | head -n 1)
  started=$(printf '%s\n' "$words" | sed -n '/\.QuorumPeerMain$/{n;p;q;}')
  case ${java##*/}:$started in
    java:/*) ;;
    *)
      echo "Not checked: $script does not print its command in a known form. It must use $config and the flags in $conf/java.env."
      return
      ;;
  esac
  [ "$(readlink -f "$started")" = "$(readlink -f "$config")" ] ||
    fail "$script would start the server with $started instead of $config. Generate the files with --conf-dir $(readlink -m "${started%/*}"), or with $hint"
  # zkServer.sh does not start unless it can write its output.
  directory=$(printf '%s\n' "$words" | sed -n 's|^-Dzookeeper\.log\.dir=/|/|p' | tail -n 1)
  [ -e "${directory:-/}" ] || set_directory "$(realpath -ms "$directory")" "$(user_owner)" 755
  # shellcheck disable=SC2016 # The inner shell expands the variables.
  as_service bash -c 'command -v "$0"' "$java" >/dev/null || fail "$script would run $java, which does not exist. Install Java."
  # A joiner's flags are compared with the members' after its start. Their units may override java.env too.
  if ${like_peers:-false}; then return; fi
  # shellcheck disable=SC2016
  flags=$(as_service env BASH_ENV= bash -c '[ ! -e "$0/zookeeper-env.sh" ] || . "$0/zookeeper-env.sh" >&2; SERVER_JVMFLAGS= JVMFLAGS=
    [ ! -e "$0/java.env" ] || . "$0/java.env" >&2; echo "$SERVER_JVMFLAGS $JVMFLAGS"' "$conf")
  set -f
  for flag in $(unquoted "$flags"); do
    case $flag in -Xmx*) name=-Xmx ;; -D*=*) name=${flag%%=*}= ;; *) name=$flag ;; esac
    used=$(last_flag "$name" "$command")
    [ "$used" != "$(last_flag "$name" "$flags")" ] || continue
    [ -z "$used" ] || fail "${name%=} of $conf/java.env is overridden. Remove it from JVMFLAGS in $unit, its drop-ins or the launcher's files."
    fail "$script would start the server without ${flag%%=*}, which $conf/java.env sets. Generate the files with $hint"
  done
  set +f
  echo "Verified: $script would start the server with $config${flags:+ and the flags in java.env}."
}
