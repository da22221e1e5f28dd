/* Checks that a member's zoo.cfg can be replaced, and that the replacement will survive the restart. */
import { hostname } from 'node:os'
import { readMyId, SUDO_EXEC } from '../../ensemble/member-host.ts'
import { nameList } from '../../ensemble/network/text.ts'
import { entersContainer, type Judgement } from '../../ensemble/verify-executors.ts'
import type { Refusal } from '../../support/change.ts'
import { quoted } from '../../support/shell-words.ts'
import { type MemberDraft, memberOf, refusal } from './draft.ts'
import { keysOf } from './file-membership.ts'
import { rollFinding } from './findings.ts'
import { hostOf } from './member-config.ts'
import { actionMember } from './view.ts'
import type { RollEnv } from './work.ts'

/** Test input for the `exec` command. It is a shell comment, so it is harmless if a shell reads it. */
const INPUT = '#zkops'

/**
 * Prints one `name=value` line per fact. A `source` is a second zoo.cfg from which a start script builds the one in use,
 * even on a persistent volume: the one in a mounted ConfigMap or Secret, or in /conf, where operators put it. The start
 * script of generated containers names its source in `.zkops-source`.
 */
const factsScript = (file: string): string => `file=$(readlink -f -- ${quoted(file)}); dir=$(dirname -- "$file")
[ -t 0 ] || read -r line
echo "input=$line"; echo "file=$file"; echo "host=$(uname -n)"
[ -w "$dir" ] && echo writable=yes
template() { [ -f "$1" ] && [ "$(readlink -f -- "$1")" != "$file" ] && echo "source=$1"; }
[ -f /conf/env.sh ] && template /conf/zoo.cfg
[ -n "$ZOOKEEPER_CONFIGURATION" ] && [ -f /opt/kafka/zookeeper_run.sh ] && echo image=strimzi
[ -f /etc/confluent/docker/zookeeper.properties.template ] && echo image=confluent
[ -r /proc/self/mountinfo ] && while read -r _ _ _ root point options _; do
  case $file/ in "\${point%/}"/*) echo "mount=$point $options $root" ;; esac
  case $root in *kubernetes.io~configmap*|*kubernetes.io~secret*|*kubernetes.io~projected*)
    case $point in */zoo.cfg) template "$point" ;; *) template "$point/zoo.cfg" ;; esac ;;
  esac
done < /proc/self/mountinfo
[ -n "$POD_IDS$MEMBER_ID" ] && template "\${FILES:-/zkops}/zoo.cfg"
[ -f "$dir/.zkops-source" ] && echo "source=$(head -n 1 "$dir/.zkops-source")"`

const RECREATES_CONTAINER = /\b(kubectl|oc)\s|\b(docker|podman)\b.*\s(rm|down|--force-recreate)(\s|$)/

export async function checkReplaceable(drafts: readonly MemberDraft[], rollEnv: RollEnv): Promise<Judgement> {
  const checked = await Promise.all(
    drafts.map(async (draft) => {
      const member = memberOf(draft, rollEnv)
      const { stdout, terminal } = await hostOf(member, rollEnv).run(factsScript(draft.file), `${INPUT}\n`)
      const facts = stdout.toString()
      const { exec } = rollEnv.actions.executor(actionMember(member), 'restart')
      const isLostOnRecreate = entersContainer(exec) && regeneratedFrom(facts, true) !== regeneratedFrom(facts, false)
      return {
        id: String(draft.id),
        isFleeting: isLostOnRecreate,
        refused: await replaceRefusal(draft, facts, terminal, rollEnv),
      }
    }),
  )
  const refused = checked.find((one) => one.refused !== null)?.refused ?? null
  const ids = checked.filter(({ isFleeting: isLostOnRecreate }) => isLostOnRecreate).map(({ id }) => id)
  if (refused !== null || ids.length === 0) return { refused, findings: [] }
  const message = `zoo.cfg of ${nameList(ids)} is not on a persistent volume, so a recreated container loses the change`
  return { refused, findings: [rollFinding('roll.config-not-persistent', 'warning', message)] }
}

async function replaceRefusal(
  draft: MemberDraft,
  facts: string,
  terminal: boolean,
  rollEnv: RollEnv,
): Promise<Refusal | null> {
  const member = memberOf(draft, rollEnv)
  const subject = `${draft.file} of ${member.name}`
  const { exec, commands } = rollEnv.actions.executor(actionMember(member), 'restart')
  const recreated = [exec ?? '', ...commands.map(({ command }) => command)].some((one) => RECREATES_CONTAINER.test(one))
  const source = regeneratedFrom(facts, recreated)
  if (source !== undefined && !rollEnv.accept.includes('regenerated')) {
    const why = `${subject} ${source}, then restart the members: zkops roll restart${rollEnv.flags}`
    return refusal('regenerated', why, draft)
  }
  if (terminal || factOf(facts, 'input') !== INPUT) {
    const problem = terminal
      ? 'allocates a terminal. Remove -t'
      : 'does not forward standard input. Add -i to docker exec or kubectl exec, or remove -n from ssh'
    return refusal('executor', `cannot replace ${subject}: the exec command ${problem}`, draft)
  }
  if (factOf(facts, 'writable') === undefined) {
    const fix =
      exec === null ? 'Run zkops as its owner' : `Run exec as its owner or as root, for example "${SUDO_EXEC}"`
    return refusal('not-writable', `cannot replace ${subject}: its directory is not writable. ${fix}`, draft)
  }
  // With an exec, the executor check has already compared myid.
  const dataDir = exec === null ? keysOf(draft.before).get('dataDir') : undefined
  const id = dataDir === undefined ? undefined : await readMyId(hostOf(member, rollEnv), dataDir)
  if (id === undefined || id === member.id) return null
  const why = `${draft.file} on this machine belongs to server ${id}, according to ${dataDir}/myid. Set exec or config for ${member.name} in zkops.yaml`
  return refusal('wrong-member', why, draft)
}

const factsOf = (facts: string, name: string): string[] =>
  facts.split('\n').flatMap((line) => (line.startsWith(`${name}=`) ? [line.slice(name.length + 1)] : []))

const factOf = (facts: string, name: string): string | undefined => factsOf(facts, name).at(-1)

/** Explains why an edit would be lost and where to make it instead. `recreated`: a restart creates a new container. */
export function regeneratedFrom(facts: string, recreated: boolean): string | undefined {
  const [file = '', source, image] = ['file', 'source', 'image'].map((name) => factOf(facts, name))
  if (source !== undefined) {
    return `is regenerated from ${source} at every start. Edit the ConfigMap or the host file that is mounted there`
  }
  if (image === 'strimzi') return 'is regenerated at every start. Edit spec.zookeeper.config of the Kafka resource'
  if (image === 'confluent')
    return "is regenerated at every start. Edit the container's ZOOKEEPER_* environment variables"
  const mounts = factsOf(facts, 'mount').map((line) => line.split(' '))
  const [point, options = '', root = ''] = mounts.sort(([a], [b]) => a!.length - b!.length).at(-1) ?? []
  if (/kubernetes\.io~(configmap|secret|projected)/.test(root) || /\/\.\.\d{4}_[\d_.]+\//.test(file)) {
    return 'is mounted from a ConfigMap or Secret. Edit that object'
  }
  if (point === file || options.split(',').includes('ro')) {
    return `is ${point === file ? 'a bind mount' : 'on a read-only mount'}. Edit the file where it is mounted from`
  }
  const ephemeral = point === '/' || /kubernetes\.io~empty-dir|\/volumes\/[0-9a-f]{64}(\/|$)/.test(root)
  if (!recreated || !ephemeral || factOf(facts, 'host') === hostname()) return undefined
  return 'is not on a persistent volume and is regenerated with the container. Edit the ConfigMap, Helm values or environment variables of the container'
}
