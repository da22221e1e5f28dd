import { ZkopsCommand } from '../cli/base-command.ts'
import { type DemoResult, runDemo } from '../operations/demo/demo.ts'
import { demoEndText, demoStepText } from '../render/demo/demo.ts'

const STDOUT_FD = 1
const STDERR_FD = 2

export default class Demo extends ZkopsCommand {
  static override summary = 'Run a demo of zkops on sample files and a real ensemble.'
  static override description =
    'Generate zoo.cfg, add a member to a local ensemble, perform a rolling restart, damage and repair a log, and check health. Then diagnose an outage from bundled server logs, and restore a deleted znode from sample files.\n\nThe ensemble needs Java and Maven, and is removed afterwards. Without them, its steps are skipped.\n\nEach step prints its command. No terminal, existing server or configuration is required.'
  static override examples = [
    { description: 'Run the demo.', command: '<%= config.bin %> demo' },
    { description: 'Print the result as JSON, and the steps to stderr.', command: '<%= config.bin %> demo --json' },
  ]
  static override related = ['sandbox up', 'help']

  async run(): Promise<DemoResult> {
    await this.parse(Demo)
    const { style } = this.stdoutTerminal
    const result = await runDemo({
      root: this.config.root,
      outputTo: this.jsonEnabled() ? STDERR_FD : STDOUT_FD,
      signal: this.signal,
      onStep: (step) => {
        this.print(demoStepText(step, style))
        this.output.flush()
      },
    })
    this.print(demoEndText(result, style))
    return result
  }
}
