/* An operator who knows YAML and a shell, and does only what the numbered steps of zkops say. */
import { parse, stringify } from 'yaml'
import { operatorShell } from './empty-hosts.ts'
import type { Host } from './host.ts'

const STEP = /^ {2}\d+\. (.*(?:\n {6}.*)*)/gm
const COMMAND = /: ((?:zkops|docker|sudo|for|\(umask) .*)$/

/** The steps after a refusal, or after one of the titles that announce them. The lines to paste lose their indentation. */
export function stepsIn(output: string): readonly string[] {
  const start = output.search(/^(refused:|After the change:|Next steps:|Recovery)/m)
  if (start < 0) return []
  return [...output.slice(start).matchAll(STEP)].map(([, step]) => step.replaceAll('\n      ', '\n'))
}

export const commandOf = (step: string): string | undefined => COMMAND.exec(step)?.[1]

/** Makes the edit that a step describes. Returns false for any other step. */
function edit(project, step: string): boolean {
  const [instruction, ...lines] = step.split('\n')
  const pasted = lines.join('\n')
  const { services } = project
  const [, names, action] = /in the environment of (.*?), (set:|append .*)$/.exec(instruction) ?? []
  const [, model, copy] = /copy the service (\S+) as (\w+)/.exec(instruction) ?? []
  const [, deleted] = /delete the service (\S+)/.exec(instruction) ?? []
  for (const { environment } of names?.split(', ').map((name) => services[name]) ?? []) {
    const variable = /append these words to (\w+)/.exec(action)?.[1]
    Object.assign(environment, variable ? { [variable]: `${environment[variable]} ${pasted}` } : parse(pasted))
  }
  if (copy !== undefined) {
    const [original, fields] = [structuredClone(services[model]), parse(pasted)]
    services[copy] = { ...original, ...fields, environment: { ...original.environment, ...fields.environment } }
  }
  if (deleted !== undefined) delete services[deleted]
  const addsVolumes = instruction.startsWith('Add to the volumes')
  if (addsVolumes) Object.assign(project.volumes, parse(pasted))
  return addsVolumes || [names, copy, deleted].some(Boolean)
}

/** `started` waits until a service runs, as "Once it runs" asks. */
export function composeOperator(host: Host, directory: string, started: (service: string) => Promise<void>) {
  const file = `/home/admin/${directory}/compose.yaml`
  const type = (line: string, exitCode?: number) =>
    operatorShell(host).type(`cd ${directory}; exec 2>&1; ${line}`, exitCode)

  /** Answers the question of a terminal, and follows the steps that the command prints in turn. */
  async function runZkops(command: string): Promise<void> {
    const confirmed = command
      .replace(/^zkops (roll|reconfig) .*/, '$& --execute')
      .replace(/^zkops roll .*/, '$& --settle 1s')
    const { exitCode, stdout } = await host.run(`cd ${directory}; ${confirmed} 2>&1`, { user: 'admin' })
    const isRefusedWithSteps =
      exitCode === 5 && command.startsWith('zkops reconfig enable') && stepsIn(stdout).length > 0
    if (exitCode !== 0 && !isRefusedWithSteps) throw new Error(`${command} exited with ${exitCode}\n${stdout}`)
    await follow(stepsIn(stdout))
  }

  async function follow(steps: readonly string[]): Promise<void> {
    for (const step of steps) {
      const project = parse(await host.read(file))
      if (edit(project, step)) {
        await host.write(file, stringify(project, { lineWidth: 0 }), 'admin')
        continue
      }
      const command = commandOf(step)
      if (command === undefined) throw new Error(`cannot follow this step: ${step}`)
      await (command.startsWith('zkops') ? runZkops(command) : type(command))
      const service = / up --detach --no-deps (\S+)$/.exec(command)?.[1]
      if (service !== undefined) await started(service)
    }
  }

  return { type, follow }
}
