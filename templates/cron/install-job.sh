#!/bin/sh
# Usage: sudo sh install-job.sh [--replace] JOB...
# Installs cron files and systemd units from this directory, creates their users and directories, and runs each job once.
# It is safe to run again. Only --replace overwrites a job of the same name that is for other servers.
# shellcheck disable=SC2016,SC2030,SC2031,SC2046,SC2086,SC2094,SC2317 # The included functions split words and use subshells, and not all are called.
set -eu
cd -P "$(dirname "$0")"
SYSTEM_PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
PATH=$PATH:/usr/sbin:/sbin
job=${1:-a job}

{{functions}}

fail() { echo "cannot install $job: $*" >&2; exit 1; }
argument() { printf '%s\n' "$command" | sed -n "s|.* $1 \(/[^ \"]*\).*|\1|p" | head -n 1; }
has_user() { id "$user" >/dev/null 2>&1; }
create_directory() { set_directory "$1" "$(id -u "$user"):$(id -g "$user")" 755; }

# Runs a command with the job's user and variables, one of which is on each line of $variables.
as_user() (
  account=$(account_of_user "$user")
  set -f
  IFS='
'
  umask 022
  # shellcheck disable=SC2086
  set -- $variables "$@"
  unset IFS
  cd / && as_account "$account" env -i "HOME=$home" "LOGNAME=$user" "USER=$user" SHELL=/bin/sh "$@" </dev/null
)

# A user that does not exist yet will have the rights of nobody.
can_write() { as_account "$(account_of_user "$(if has_user; then echo "$user"; else echo nobody; fi)")" test -w "$1"; }

# Another group takes nothing away from the users of an empty directory with mode 755.
refuse_shared_directory() {
  directory=$(dirname "$1")
  if [ ! -d "$directory" ] || can_write "$directory" || [ -n "$(find "$directory/" -maxdepth 0 -empty -perm 755)" ]; then return; fi
  remedy="sed -i 's|$1|/var/lib/$job/${1##*/}|' '$PWD/$2'"
  [ "$1" != "$(argument --output)" ] || remedy="$remedy && ln -sf /var/lib/$job/${1##*/} $directory/"
  fail "the user $user cannot write to $directory, which other programs may use. Nothing was changed.
To give the job a directory of its own, run this as root and install it again: $remedy"
}

# Prints what the job in file $1 works on: its servers, or else its inventory, ensemble, zoo.cfg or repository.
subjects() {
  for pattern in '--connect[ =]' '--inventory[ =]' '--ensemble[ =]' '(--config|backup create|backup archive)[ =]' '--repo[ =]'; do
    grep -v '^#' "$1" | grep -oE -e "${pattern}('[^']*'|[^ ;]+)" | sed -E "s/^$pattern//" | tr -d "\"'" | tr , '\n' | sort -u | grep . && return
  done
}

# Compares the job in file $1 with the installed file $2. One common server is enough, because members change.
refuse_other_ensemble() {
  if [ -n "$replace" ] || [ ! -f "$2" ] || ! old=$(subjects "$2") || subjects "$1" | grep -qixF -e "$old"; then return; fi
  case $1 in
    zkops-health-* | zkops-certs-* | zkops-metrics-* | zkops-backup-[aeh]* | zkops-purge-engine-*) keep='generate this one again with another --name' ;;
    *) keep='rename the files of this one, and any --state in them' ;;
  esac
  fail "$2 is the job of $(printf '%s\n' "$old" | paste -sd ,), and was not changed.
To keep both jobs, $keep.
To replace it, run: sudo sh '$PWD/install-job.sh' --replace $job"
}

require_credentials() {
  for flag in password-file jaas client-config tls-ca tls-cert tls-key; do
    for file in $(argument "--$flag") $(argument "--admin-$flag"); do
      as_user test -r "$file" || fail "the user $user cannot read $file (--$flag).
Create the file and let this user read it, or name a copy in $PWD/$1. Then install the job again."
    done
  done
}

# Creates the user and the directories of the job in file $1.
prepare() {
  outputs="$(argument --state) $(argument --output)"
  for file in $outputs; do refuse_shared_directory "$file" "$1"; done
  has_user || useradd --system --user-group --home-dir "/var/lib/$user" --shell /usr/sbin/nologin "$user"
  home=$(printf '%s\n' "HOME=$(getent passwd "$user" | cut -d: -f6)" "$variables" | sed -n 's/^HOME=//p' | tail -n 1)
  as_user zkops --version >/dev/null ||
    fail "the user $user cannot run zkops with $(printf '%s\n' "$variables" | grep ^PATH= | tail -n 1). Install zkops and Node there."
  require_credentials "$1"
  for file in $outputs; do
    directory=$(dirname "$file")
    [ -d "$directory" ] || create_directory "$directory"
    can_write "$directory" || set_directory "$directory" ":$(id -g "$user")" g+w
  done
}

# cronie skips a job without any mail if it cannot enter HOME.
prepare_home() {
  # Debian reserves /nonexistent for users that must have no home.
  case $home in /nonexistent) ;; /*) [ -e "$home" ] || create_directory "$home" ;; esac
  as_user test -d "$home" -a -x "$home" ||
    fail "the user $user cannot enter its home directory $home, so cronie would skip the job.
To give the job another one, run this and install it again: sed -i '1i HOME=/var/lib/$job' '$PWD/$job'"
}

# The health check exits with 1 if it works and finds a problem.
report() {
  case $1:$command in
    0:*) echo "Installed $job. Its first run succeeded." ;;
    1:*'zkops health check'* | 1:*'zkops health certs'*) echo "Installed $job. Its first run reported the problem above." ;;
    failed:*) echo "Installed $job, but its first run failed." >&2; status=1 ;;
    *) echo "Installed $job, but its first run failed with exit code $1." >&2; status=1 ;;
  esac
  case $command in
    *' --only '* | *' --local'* | *' --connect '*://*) ;;
    *'zkops health check --connect'*)
      echo 'This job does not watch disks: for that, install the job zkops-disk on each member ("zkops help monitoring").'
      case $command in *' --tls-'* | *' --client-config '*) return ;; esac
      echo 'It does not watch certificates either: for that, check an ensemble in zkops.yaml that has ports.secure.'
      ;;
  esac
}

install_cron() {
  line=$(grep -m 1 '^[0-9*]' "$job") || fail 'the file has no cron line'
  user=$(printf '%s\n' "$line" | awk '{ print $6 }')
  # cron ends the command at a percent sign that has no backslash.
  command=$(printf '%s\n' "$line" | sed -E 's/^([^[:blank:]]+[[:blank:]]+){6}//; s/ --splay [^ ]+//; s/([^\\])%.*/\1/; s/\\%/%/g')
  # The first run shows every fault, and leaves the first mail about it to cron.
  command=$(printf '%s\n' "$command" | sed -E '/ --changes/ { s/ --(quiet|remind[ =][^ ]+)//g; s/ --changes/ --quiet/; }')
  # cron removes the quotes around a value, and expands nothing in it.
  variables=$(echo PATH=/usr/bin:/bin; sed -En "/^[0-9*]/q; s/^([A-Za-z_][A-Za-z_0-9]*) *= *(\"(.*)\"|'(.*)'|([^\"'].*))?\$/\1=\3\4\5/p" "$job")
  command -v cron >/dev/null || command -v crond >/dev/null || fail 'cron is not installed'
  refuse_other_ensemble "$job" "/etc/cron.d/$job"
  prepare "$job"
  prepare_home
  # cron ignores a file whose user does not exist, until the file changes. It also ignores an unterminated last line.
  awk 1 "$job" | install -D -m 644 /dev/stdin "/etc/cron.d/$job"
  code=0
  # shellcheck disable=SC2016 # The inner shell expands the variables.
  as_user sh -c 'cd "$HOME" && exec "$SHELL" -c "$0"' "$command" || code=$?
  report $code
  if ! grep -qsxE 'crond?' /proc/[0-9]*/comm; then
    echo 'Warning: cron is not running, so the job will not run again. Start the service cron or crond.' >&2
  elif command -v sendmail >/dev/null; then
    echo "cron mails its alerts to $(sed -n 's/^MAILTO=//p' "$job" | grep . || echo "$user")."
  fi
  command -v sendmail >/dev/null || echo 'Warning: this host has no sendmail, so cron will discard every alert. Install a mail transfer agent.' >&2
}

journal() { journalctl -u "$service" -b -q -o cat --no-pager; }

# The archiver does not exit, not even without a repository. Its journal after line $1 shows whether it works.
await_archiver() {
  for _ in $(seq 120); do
    journal | tail -n "+$(($1 + 1))" | grep -qE '^Archiving |; retrying' && break
    systemctl is-active --quiet "$service" || return 1
    sleep 1
  done
  sleep 3
  output=$(journal | tail -n "+$(($1 + 1))")
  case $output in *'; retrying'*) return 1 ;; *'Archiving '*) systemctl is-active --quiet "$service" ;; *) return 1 ;; esac
}

install_unit() {
  service=${job%.*}.service
  user=$(sed -n 's/^User=//p' "$service" | grep . || echo nobody)
  command=$(sed -n 's/^ExecStart=//p' "$service")
  variables=PATH=$SYSTEM_PATH
  refuse_other_ensemble "$service" "/etc/systemd/system/$service"
  prepare "$service"
  for file in "$service" "$job"; do install -D -m 644 "$file" "/etc/systemd/system/$file"; done
  systemctl daemon-reload || fail 'systemd is not running'
  systemctl enable "$job"
  systemctl stop "$service"
  lines=$(journal | wc -l) code=0
  systemctl start "$service" || code=failed
  if [ "$job" != "$service" ]; then
    systemctl restart "$job"
  elif [ $code = 0 ]; then
    await_archiver "$lines" || code=failed
  fi
  if [ $code != 0 ]; then
    journalctl -u "$service" -n 20 -o cat --no-pager
    code=$(systemctl show -p ExecMainStatus --value "$service" | grep -x '[1-9][0-9]*' || echo failed)
  fi
  report "$code"
  echo "systemd sends no mail. A failed run appears in \"systemctl --failed\"; to be notified, add OnFailure= to $service."
}

replace=
if [ "${1:-}" = --replace ]; then replace=yes; shift; fi
[ $# -gt 0 ] || fail 'name a cron file, timer or service in this directory'
[ "$(id -u)" = 0 ] || fail 'run this script as root'
status=0
for job; do
  job=${job##*/}
  [ -f "$job" ] || fail "$PWD has no such file"
  case $job in
    *.timer | *.service) install_unit ;;
    *) install_cron ;;
  esac
done
exit $status
