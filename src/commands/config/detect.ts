import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { exitCodeOfFindings } from '../../cli/exit-codes.ts'
import { directoryFlag } from '../../cli/flags/common.ts'
import { type DetectResult, detect } from '../../operations/config/generate/detect.ts'
import { detectText } from '../../render/config/detect.ts'

export default class ConfigDetect extends ZkopsCommand {
  static override summary = "Detect this machine's memory, cores, disks, limits and Java."
  static override description =
    'Report memory, container limits, cores, block devices, swap, huge pages, open file limits, clock and Java, and any that would harm a server. "zkops config generate --detect" uses the same data.\n\n--probe-fsync measures fsync latency, which every write waits for, by appending and syncing 4 KB blocks for up to 5 seconds. Run it in the future dataLogDir before the first start.\n\nExits with 1 on a warning or an error.'
  static override examples = [
    example('Inspect this machine.'),
    example('Also measure fsync latency in a directory.', '--probe-fsync .'),
  ]
  static override related = ['config generate', 'config profiles', 'config templates', 'config lint']
  static override flags = {
    'probe-fsync': directoryFlag({ summary: 'Directory in which to measure fsync latency.' }),
  }

  async run(): Promise<DetectResult> {
    const { flags } = await this.parse(ConfigDetect)
    const result = await detect(flags['probe-fsync'], this.signal)
    process.exitCode = exitCodeOfFindings(result.findings)
    return this.present(result, detectText)
  }
}
