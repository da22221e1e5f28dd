/* A layout that zkops reaches through an ssh address, and what zkops says about the next start of its members. */
import type { Finding } from '../../../../src/support/finding.ts'
import type { CliResult } from '../../cli/run.ts'
import { deployLayout, type LayoutEnsemble, type LayoutOptions } from '../deployments/deploy-layout.ts'
import { LAYOUTS, type LayoutName } from '../deployments/layouts.ts'
import { OWN_JAVA } from './file-damage.ts'
import { outlastSlack, writeFirstTransactions } from './real-start.ts'

/** The exit code of a refusal. */
export const REFUSED = 5

export type Shape = 'standalone' | 'one member' | 'three members'
/** `owner` logs in as the server's user, who has no sudo. */
export type Access = 'root' | 'owner'

export interface Health {
  readonly findings: readonly Finding[]
  readonly restart?: { readonly members: readonly { readonly answer: string; readonly proof?: string }[] }
}

interface Failure {
  readonly error: { readonly message: string; readonly file?: string }
}

export type Site = LayoutEnsemble & { readonly name: LayoutName; readonly shape: Shape }

const allowLogin = (user: string): string => `usermod -s /bin/sh -p '*' ${user}
  install -m 644 ~admin/.ssh/authorized_keys /etc/ssh/authorized_keys
  echo 'AuthorizedKeysFile /etc/ssh/authorized_keys' >>/etc/ssh/sshd_config
  systemctl restart ssh`

/** Each host has its own copy of Java. On return, every change of a file is later than the start. */
export async function deploySite(name: LayoutName, shape: Shape, options: LayoutOptions = {}): Promise<Site> {
  const ensemble = await deployLayout(name, {
    members: shape === 'three members' ? 3 : 1,
    reconfig: options.reconfig ?? false,
    properties: { ...(shape === 'one member' && { standaloneEnabled: false }), ...options.properties },
    async prepare(host) {
      await host.must(`set -e\n${OWN_JAVA}\n${allowLogin(LAYOUTS[name].user)}`)
      await options.prepare?.(host)
    },
  })
  try {
    await ensemble.operator.must('rm zkops.yaml', { user: 'admin' })
    await writeFirstTransactions(ensemble.host(1))
    for (const id of ensemble.ids) await outlastSlack(ensemble.host(id), ensemble.layout)
    return { ...ensemble, name, shape }
  } catch (error) {
    await ensemble[Symbol.asyncDispose]()
    throw error
  }
}

/** A file that the launcher of each layout reads. */
export const LAUNCHER_FILES: Readonly<Record<LayoutName, string>> = {
  forking: '/opt/zookeeper/conf/java.env',
  manual: '/srv/apache-zookeeper-bin/bin/zkEnv.sh',
  agent: '/srv/apache-zookeeper-bin/bin/zkEnv.sh',
  debian: '/etc/default/zookeeper',
  ansible: '/etc/sysconfig/zookeeper',
  confluent: '/usr/bin/kafka-run-class',
}

/** Makes an input newer than the server, without changing its content. */
export const forceTrial = (site: Site, ids: readonly number[] = site.ids): Promise<void> =>
  site.onHosts(ids, `touch -c ${LAUNCHER_FILES[site.name]}`)

export function targetOf({ layout }: Site, access: Access = 'root'): string {
  return access === 'root' ? '-c ssh://zk1 --sudo' : `-c ssh://${layout.user}@zk1`
}

export function jsonOf<T>({ exitCode, stdout, stderr }: CliResult): T {
  if (!stdout.startsWith('{')) throw new Error(`zkops exited with ${exitCode} and without JSON:\n${stdout}${stderr}`)
  return JSON.parse(stdout)
}

export async function checkHealth(site: Site, access: Access): Promise<Health | Failure> {
  return jsonOf(await site.zkops(`health --json ${targetOf(site, access)}`))
}

export async function healthOf(site: Site, access: Access = 'root'): Promise<Health> {
  const result = await checkHealth(site, access)
  if ('error' in result) throw new Error(`health has failed: ${result.error.message}`)
  return result
}

/** The loss of the only server is accepted, so that a refusal has another reason. */
export function dryRunOf(site: Site, id: number, access: Access = 'root'): Promise<CliResult> {
  const selection = site.shape === 'three members' ? `--member ${id}` : '--accept downtime'
  return site.zkops(`restart ${selection} --dry-run --json ${targetOf(site, access)}`)
}

export interface Said {
  /** `error`: the whole command has failed. */
  readonly answer: 'no' | 'unknown' | 'yes' | 'error'
  /** The files that an unknown or an error names. */
  readonly inputs: readonly string[]
  readonly messages: readonly string[]
}

/** Silence counts as yes. Releases up to 0.8.0 have no `answer`, and each of their alarms counts as no. */
export function saidAbout(result: Health | Failure, { shape }: Site, id: number): Said {
  if ('error' in result)
    return { answer: 'error', inputs: [result.error.file ?? []].flat(), messages: [result.error.message] }

  const about = result.findings.filter(({ member }) => shape !== 'three members' || member === String(id))
  const alarms = about.filter(({ code, severity }) => code === 'health.next-start' && severity !== 'info')
  const noes = about.filter((one) => (one.evidence?.answer ?? (alarms.includes(one) && 'no')) === 'no')
  if (noes.length > 0) return { answer: 'no', inputs: [], messages: noes.map(({ message }) => message) }

  const unknowns = alarms.filter(({ evidence }) => evidence?.answer === 'unknown')
  return {
    answer: unknowns.length > 0 ? 'unknown' : 'yes',
    inputs: unknowns.flatMap(({ evidence }) => (evidence?.inputs as readonly string[] | undefined) ?? []),
    messages: unknowns.map(({ message }) => message),
  }
}
