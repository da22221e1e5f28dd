/* A command line for every command of the manifest that takes a target. */
import { type ManifestCommand, manifestCommands } from '../helpers/cli/manifest.ts'

export const REPOSITORY = '../backups'
export const CONFIG = '../zoo.cfg'
export const EXPORT = '../app.jsonl'

const JOINER = "'server.4=zk4:2888:3888;2181'"
const SURVIVOR = '--member 2 --server 11=zk11 12=zk12 13=zk13 --output recovered'

/** The arguments of the commands that need some. Those on logs select records that no new session adds to. */
const ARGUMENTS: Readonly<Record<string, string>> = {
  'backup create': '--repo own-backups',
  'backup expire': `--repo ${REPOSITORY} --keep-for 14d`,
  'backup ls': `--repo ${REPOSITORY}`,
  'backup restore': `--repo ${REPOSITORY} --install`,
  'backup verify': `--repo ${REPOSITORY}`,
  'config diff': `${CONFIG} --live 2`,
  'config generate': '--profile small --output generated',
  'config joiner': "--id 4 --server 'zk4:2888:3888;2181' --output joiner",
  'data purge': '--keep 3',
  diagnose: '--collect',
  'ensemble logs': '1 --level error',
  'ensemble metrics': 'znode_count',
  'ensemble top': '--count 1 --format jsonl',
  'health forecast': '--interval 1s',
  'log diff': '--member 1,2',
  'log dump': '--path /app',
  'log history': '/app',
  'log session': '--list',
  'log tail': '--path /app',
  'maintenance start': '--for 1s --why test',
  'reconfig add': JOINER,
  'reconfig address': '2 --spec zk2:2889:3888',
  'reconfig apply': "--servers 'server.2=zk2:2888:3888;2181' 'server.3=zk3:2888:3888;2181'",
  'reconfig remove': '1',
  'reconfig replace': `1 --with ${JOINER}`,
  'reconfig role': '1 observer',
  'reconfig scale': `4 --with ${JOINER}`,
  'recover apply': SURVIVOR,
  'recover plan': SURVIVOR,
  'roll config': '--set maxClientCnxns=77',
  'roll tls': '--key-store /etc/zookeeper/own.pem --trust-store /etc/zookeeper/ca.pem',
  'roll upgrade': '--to 3.9',
  'snapshot cat': '/app',
  'snapshot diff': '--member 1,2',
  'snapshot stat': '/app',
  'znode cp': '/app /copy',
  'znode create': '/new value',
  'znode diff': `${EXPORT} live`,
  'znode export': '/app --output exported-$$.jsonl',
  'znode get': '/app',
  'znode import': `${EXPORT} --to /copy`,
  'znode restore': '/app',
  'znode rm': '/app',
  'znode set': '/app value',
  'znode setacl': '/app world:anyone:ra',
  'znode stat': '/app',
  'znode watch': '/app --count 1',
}

/** These work on the files of one server. An address names that server, whereas an inventory needs --member. */
const ON_ONE_MEMBER =
  /^(data (doctor|init|ls|purge|repair|seed|undo)|epoch .*|log (?!diff).*|snapshot (?!diff).*|znode restore)$/

/** The commands that are not compared, each with the reason. */
export const EXCEPTIONS: Readonly<Record<string, string>> = {
  'backup archive': 'It runs until it is stopped, and only on the member itself.',
  'config inventory init': 'It writes the inventory with which the others are compared.',
}

interface PartialException {
  /** Matches the name of the command. */
  readonly commands: RegExp
  readonly fields?: readonly string[]
  /** A key and a value. The items of a list that have them are left out. */
  readonly items?: readonly [string, string]
  readonly reason: string
}

/** The parts of a result that are not compared. */
export const PARTIAL_EXCEPTIONS: readonly PartialException[] = [
  {
    commands: /./,
    fields: ['relayed'],
    reason: 'An address relays connections, whereas init saves that only if a client port cannot be reached.',
  },
  { commands: /^health canary$/, fields: ['client'], reason: 'Only the built-in client can use a relay.' },
  {
    commands: /^health network$/,
    items: ['from', 'here'],
    reason: 'Without a relay, the names and paths are also tested from this machine.',
  },
  {
    commands: /^(ensemble (status|top)|health check|diagnose)$/,
    items: ['source', 'admin'],
    reason: 'init does not save that the AdminServer is off, so that it is used once it is on. A stopped one is tried.',
  },
  {
    commands: /^config joiner$/,
    fields: ['plan', 'next'],
    reason: 'The joiner is also added to an inventory, so the next command needs only its id.',
  },
]

export interface TargetCommand {
  readonly name: string
  /** The command line without a target. */
  readonly args: string
  readonly isOnOneMember: boolean
  readonly takesCredentials: boolean
}

function targetCommand({ words, takesJson, takesDryRun, takesCredentials }: ManifestCommand): TargetCommand {
  const name = words.join(' ')
  const args = [name, ARGUMENTS[name], takesDryRun && '--dry-run', takesJson && '--json'].filter(Boolean).join(' ')
  return { name, args, takesCredentials, isOnOneMember: ON_ONE_MEMBER.test(name) }
}

export const TARGET_COMMANDS: readonly TargetCommand[] = manifestCommands()
  .filter(({ takesTarget }) => takesTarget)
  .map(targetCommand)
