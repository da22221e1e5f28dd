import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { juteMaxbuffer } from '../../cli/flags/common.ts'
import { DATA_DIRECTORIES, MEMBERS, MULTI_DATA_DIR_FLAGS, multiInputOf } from '../../cli/flags/input.ts'
import { type EpochResult, showEpochs } from '../../operations/data/epoch/inspect.ts'
import { epochText } from '../../render/data/epoch.ts'

export default class EpochShow extends ZkopsCommand {
  static override summary = "Show members' epoch files and the epoch of their data."
  static override description =
    'A member starts only if epoch of the last zxid <= currentEpoch <= acceptedEpoch, and leader election compares currentEpoch before data. Use this when a member does not start or join, or before restoring a directory. Pass all members to find outliers. Standalone servers ignore these files.\n\nThe last zxid comes from the newest snapshot and the later logs. Long logs are read only at both ends; "zkops data doctor" reads everything. For the times of earlier epochs, see "zkops help logs".'
  static override examples = [
    example('Show the server of this host.'),
    example('Show a member through ssh, as JSON.', '-c ssh://zk1 --sudo --json'),
    example('Show two directories.', 'members/1 members/2'),
  ]
  static override related = ['epoch check', 'epoch repair']
  static override archiveInputs = ['places', '--config', '--log-dir']
  static override strict = false
  static override args = { places: DATA_DIRECTORIES }
  static override flags = { ...MULTI_DATA_DIR_FLAGS, ...MEMBERS, 'jute-maxbuffer': juteMaxbuffer }

  async run(): Promise<EpochResult> {
    const { argv, flags: typedFlags } = await this.parse(EpochShow)
    const namesEnsemble = typedFlags.ensemble !== undefined || typedFlags.inventory !== undefined
    const flags = await this.withDefaultInput(typedFlags, argv as string[], {
      inPlace: true,
      members: namesEnsemble ? 'all' : 'first',
    })
    return this.present(await showEpochs({ ...multiInputOf(argv, flags, this.targets), ...this.context }), epochText)
  }
}
