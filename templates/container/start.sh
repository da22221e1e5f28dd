#!/bin/sh
# Installs the files of a member in its container, then executes the server command in the arguments.
#
# INITIALIZE=yes allows a new member to vote once without data. Use it only for the first start of an ensemble. Without
# it, a member that has lost its volume votes only after it has resynced.
#
# A member takes a new server list only if that cannot give the ensemble two leaders. ACCEPT_VOTERS=1,2,3 skips this
# check for the list with those voters. Use it only after stopping all members.
set -euf
files=${FILES:-/zkops}
conf='{{confDir}}'

# A server list is a line of server, group and weight entries, separated by spaces.
list_in() { grep -hsE '^(server\.|group|weight)' "$@" | paste -sd ' ' -; }
entries() { printf '%s\n' "$1" | tr ' ' '\n'; }
own_entry() { entries "$1" | grep "^server\.$MEMBER_ID=" || true; }
# Prints what decides a quorum, such as "1,2,3" or "group.1=1:2:3,1,2,3".
voters() {
  entries "$1" | sed -E '/:[Oo][Bb][Ss][Ee][Rr][Vv][Ee][Rr]/d; /^weight.*=1$/d; s/^server\.([0-9]+)=.*/\1/' | sort -n | paste -sd , -
}

# Succeeds if the members can be divided into a quorum of one list and a quorum of the other.
can_split() {
  awk -v first="$(voters "$1")" -v second="$(voters "$2")" '
    function parse(list, text,   words, pair, ids, i, j) {
      for (i = split(text, words, ","); i > 0; i--) {
        if (split(words[i], pair, "=") == 1) { votes[list, words[i]] = 1; side[words[i]] = 1 }
        else if (pair[1] ~ /^weight/) weight[list, substr(pair[1], 8)] = pair[2]
        else for (j = split(pair[2], ids, ":"); j > 0; j--) group[list, ids[j]] = pair[1]
      }
    }
    function has_quorum(list,   id, g, w, total, present, lead) {
      for (id in side) if ((list, id) in votes) {
        w = (list, id) in weight ? weight[list, id] : 1
        total[group[list, id]] += w
        if (side[id] == list) present[group[list, id]] += w
      }
      for (g in total) if (total[g] > 0) lead += 2 * present[g] > total[g] ? 1 : -1
      return lead > 0
    }
    BEGIN {
      if (first == second) exit 1
      parse(1, first); parse(2, second)
      do {
        if (has_quorum(1) && has_quorum(2)) exit 0
        carry = 1
        for (id in side) if (carry) { carry = side[id] == 2; side[id] = 3 - side[id] }
      } while (!carry)
      exit 1
    }'
}

# Prints the list of each other pod that serves and permits the four-letter command conf.
running_lists() {
  [ -n "${POD_NAME:-}" ] || return 0
  entries "$1" | sed -nE "/^server\.$MEMBER_ID=/d; s/^server\.[0-9]+=([^:]+):.*;(.*:)?([0-9]+)$/\1\/\3/p" | sort -u | {
    while read -r peer; do
      # shellcheck disable=SC2016
      timeout 5 bash -c 'exec 3<>"/dev/tcp/$0" && printf conf >&3 && exec cat <&3' "$peer" 2>/dev/null | list_in &
    done
    wait
  } | grep . || true
}

# Without reconfig, each member counts votes by its own list, so the new one must overlap all that may be in use.
choose_static_list() {
  running=$(running_lists "$generated $previous")
  conflict='' agreeing=0 still_used=''
  while read -r other; do
    [ -n "$other" ] || continue
    if can_split "$other" "$generated"; then conflict=$other; fi
    if [ "$(voters "$other")" = "$wanted" ]; then agreeing=$((agreeing + 1)); fi
    if [ "$(voters "$other")" = "$(voters "$previous")" ]; then still_used=yes; fi
  done <<LISTS
$running
LISTS
  # The previous list is history once most voters run with the new one.
  if [ $((2 * agreeing)) -le "$(echo "$wanted" | tr , '\n' | grep -vc =)" ] && can_split "$previous" "$generated"; then
    conflict=$previous
  fi
  if [ -z "$conflict" ]; then
    # A member that is being removed serves until its pod is deleted.
    [ -n "$(own_entry "$generated")" ] || list=$previous
    return
  fi
  problem="changing the voters from $(voters "$conflict") to $wanted in one step can give the ensemble two leaders."
  problem="$problem Add or remove one voter at a time, and restart every member after each step."
  if [ -z "$(own_entry "$previous")" ] || { [ -n "$running" ] && [ -z "$still_used" ]; }; then
    echo "Member $MEMBER_ID does not start: $problem" >&2
    exit 1
  fi
  if [ "$(voters "$previous")" != "$wanted" ]; then
    list=$previous
    held="Member $MEMBER_ID keeps its previous server list: $problem"
  fi
}

# With reconfig, the ensemble owns the membership. A server that it does not list yet joins without a vote.
choose_joiner_list() {
  list=$(running_lists "$generated" | sed -n 1p)
  list=${list:-$previous}
  if [ -n "$list" ] && [ -z "$(own_entry "$list")" ]; then
    case " $list" in
    *' group'*) list="$list $(own_entry "$generated" | sed 's/:participant/:observer/')" ;;
    *) list="$list $(own_entry "$generated")" ;;
    esac
  fi
}

generated=$(list_in "$files/zoo.cfg.dynamic")
wanted=$(voters "$generated")
if [ -z "${MEMBER_ID:-}" ]; then
  # The ordinal in the pod name selects the id. After "kubectl scale", only the ConfigMap has the id of a new pod.
  position=$((${POD_NAME##*-} + 1))
  MEMBER_ID=$(entries "$POD_IDS" | sed -n "${position}p")
  MEMBER_ID=${MEMBER_ID:-$(entries "$generated" | sed -nE "${position}s/^server\.([0-9]+)=.*/\1/p")}
  : "${MEMBER_ID:?the server list has no member for $POD_NAME}"
fi
mkdir -p "$conf" '{{dataDir}}/version-2' '{{logDir}}/version-2'
if [ ! -e '{{dataDir}}/myid' ]; then
  echo "$MEMBER_ID" >'{{dataDir}}/myid'
elif [ "$(cat '{{dataDir}}/myid')" != "$MEMBER_ID" ]; then
  echo "{{dataDir}} belongs to member $(cat '{{dataDir}}/myid'), but this is member $MEMBER_ID" >&2
  exit 1
fi

# With reconfig, the server writes a versioned dynamic file and points zoo.cfg to it.
versioned=$(sed -n 's/^dynamicConfigFile=\(.*\.dynamic\.[0-9a-f]*\)$/\1/p' "$conf/zoo.cfg" 2>/dev/null || true)
previous=$(list_in "${versioned:-$conf/zoo.cfg.dynamic}")
# A server that has never been part of a quorum is not bound by its previous list.
if [ -z "$versioned" ] && grep -qsx 0 '{{dataDir}}/version-2/currentEpoch'; then previous=''; fi
[ -n "$(own_entry "$previous")" ] || versioned=''
list='' held=''
if [ -n "$wanted" ] && [ "${ACCEPT_VOTERS:-}" = "$wanted" ]; then
  versioned=''
elif grep -qix reconfigEnabled=true "$files/zoo.cfg"; then
  [ -n "$versioned" ] || choose_joiner_list
elif [ -n "$versioned" ]; then
  [ "$(voters "$previous")" = "$wanted" ] || echo "Member $MEMBER_ID keeps the server list in $versioned." >&2
elif [ -n "$wanted" ] && [ -n "$(own_entry "$generated $previous")" ]; then
  choose_static_list
fi

# The files are renamed into place, so that an interrupted start does not lose the list in use.
for file in {{confFiles}}; do cp -f "$files/$file" "$conf/$file.new"; done
[ -z "$list" ] || entries "$list" >"$conf/zoo.cfg.dynamic.new"
[ -z "$versioned" ] || sed -i "s|^dynamicConfigFile=.*|dynamicConfigFile=$versioned|" "$conf/zoo.cfg.new"
for file in {{confFiles}}; do mv -f "$conf/$file.new" "$conf/$file"; done
# This marker tells zkops roll that zoo.cfg is regenerated at every start.
echo "$files/zoo.cfg" >"$conf/.zkops-source"
# This one fails the readiness probe, which stops a rolling update.
rm -f "$conf/.zkops-held"
[ -z "$held" ] || echo "$held" | tee "$conf/.zkops-held" >&2
# The server removes the initialize file. The marker ends the permission even if the variable stays set.
if [ -n "$(find '{{dataDir}}/version-2' '{{logDir}}/version-2' -name 'snapshot.*' -o -name 'log.*')" ]; then
  : >"$conf/.zkops-initialized"
elif [ "${INITIALIZE:-}" = yes ] && [ ! -e "$conf/.zkops-initialized" ]; then
  : >'{{logDir}}/initialize'
  : >"$conf/.zkops-initialized"
elif [ "${INITIALIZE:-}" = yes ] && [ ! -e '{{logDir}}/initialize' ]; then
  echo "Member $MEMBER_ID has lost its data, so INITIALIZE is ignored. It votes after it has resynced." >&2
fi
# The image changes the owner of the data and log directories only, but reconfig also writes next to zoo.cfg.
if [ "$(id -u)" = 0 ] && id zookeeper >/dev/null 2>&1; then
  chown -R zookeeper "$conf"
fi
exec "$@"
