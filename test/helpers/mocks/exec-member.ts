/* A stand-in for a remote member: directories of this machine, reached through an `exec` that records what it carries. */
import { execFileSync } from 'node:child_process'
import { chmodSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type CliOptions, type CliResult, zkopsProcess } from '../cli/run.ts'

export interface MemberSetup {
  /** Lines of zoo.cfg, in place of the absolute directories. */
  readonly directories?: string
  /** Only BusyBox is available, and if the tests run as root, `exec` runs as a uid without a name. */
  readonly isMinimal?: boolean
  /** A reserved port, for a command that also queries the server. */
  readonly clientPort?: number
}

export class ExecMember implements Disposable {
  readonly root: string = mkdtempSync(join(tmpdir(), 'zkops-exec-'))
  readonly dataDir: string = join(this.root, 'zk/data')
  readonly logDir: string = join(this.root, 'zk/datalog')
  readonly config: string = join(this.root, 'zk/conf/zoo.cfg')
  readonly inventory: string = join(this.root, 'zkops.yaml')
  readonly tmp: string = join(this.root, 'tmp')

  /** The inventory has no paths: the member is found through ZOOCFGDIR, as a stopped server of a package is. */
  constructor({ directories, isMinimal, clientPort = 9 }: MemberSetup = {}) {
    const { root } = this
    chmodSync(root, 0o755)
    for (const name of ['zk/conf', 'zk/data/version-2', 'zk/datalog/version-2', 'tmp', 'bin'])
      mkdirSync(join(root, name), { recursive: true })
    const servers = [1, 2, 3].map((id) => `server.${id}=zk${id}.invalid:2888:3888\n`).join('')
    const paths = directories ?? `dataDir=${this.dataDir}\ndataLogDir=${this.logDir}`
    writeFileSync(
      this.config,
      `${paths}\ntickTime=2000\ninitLimit=10\nsyncLimit=5\nclientPort=${clientPort}\n${servers}`,
    )
    writeFileSync(join(this.dataDir, 'myid'), '1\n')
    if (isMinimal) execFileSync('busybox', ['--install', '-s', join(root, 'bin')])
    const user = process.getuid?.() === 0 ? 'setpriv --reuid 54321 --regid 54321 --clear-groups' : ''
    const shell = isMinimal ? `${user} env PATH=${root}/bin sh` : 'sh'
    const script = `cd ${root}; echo >>calls; hook=before-$(wc -l <calls); [ ! -f $hook ] || . ./$hook
      cd /; ZOOCFGDIR=${root}/zk/conf ${shell} -c "$1" | tee -a ${root}/wire`
    writeFileSync(join(root, 'exec'), script)
    const server = `{id: 1, host: zk1.invalid, clientHost: 127.0.0.1, ports: {client: ${clientPort}, admin: null}}`
    writeFileSync(this.inventory, `ensembles:\n  prod:\n    exec: sh ${root}/exec\n    servers: [${server}]\n`)
  }

  /** Runs a command with `--ensemble prod --member 1`. */
  run(args: readonly string[], { env, ...options }: CliOptions = {}): Promise<CliResult> {
    for (const name of ['calls', 'wire']) writeFileSync(join(this.root, name), '')
    const selection = ['--ensemble', 'prod', '--member', '1']
    return zkopsProcess([...args, ...selection], { cwd: this.root, env: { TMPDIR: this.tmp, ...env }, ...options })
  }

  /** Runs shell code before a call of `exec`. The first call is the survey, the second the listing. */
  before(call: number, code: string): void {
    writeFileSync(join(this.root, `before-${call}`), code)
  }

  /** How often `exec` ran during the last command. */
  get calls(): number {
    return statSync(join(this.root, 'calls')).size
  }

  /** The bytes that the member sent during the last command. */
  get sentBytes(): number {
    return statSync(join(this.root, 'wire')).size
  }

  [Symbol.dispose](): void {
    rmSync(this.root, { recursive: true, force: true })
  }
}
