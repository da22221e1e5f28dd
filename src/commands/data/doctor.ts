import * as Flags from '@oclif/core/flags'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { ExitCode } from '../../cli/exit-codes.ts'
import { DOCTOR, DOCTOR_INPUT_ARG, doctorOptions, expandJvmFlags, swallowedPath } from '../../cli/flags/doctor.ts'
import { MEMBER } from '../../cli/flags/input.ts'
import {
  type DoctorOptions,
  type DoctorResult,
  diagnose,
  isHealthyResult,
} from '../../operations/data/doctor/doctor.ts'
import { memberToExamine } from '../../operations/data/doctor/member.ts'
import { doctorText } from '../../render/data/doctor.ts'
import { requireOnlyPaths } from '../../support/host-address.ts'

export default class DataDoctor extends ZkopsCommand {
  static override summary = 'Diagnose why a server does not start, or what it would lose.'
  static override description =
    "Simulate server startup from its files: snapshot choice, logs, gaps, digests, epoch files, permissions and configuration. Report whether the files load, the error message or the zxid and znode count, and any data that a start silently drops. Remedies are listed from least to most data loss.\n\nOn the server's host, or with an address or --member, it also checks whether the ports are free. For other causes of a failed start, run zkops diagnose on the server's log.\n\nRun it before any doubtful start, because starting overwrites the evidence. Permissions and free space are checked for the server's user, not for the current one.\n\nNo files are changed. Exits with 1 if the server would not start or would lose data, if the outcome is uncertain, or on any warning that a healthy directory does not have."
  static override examples = [
    example('Check the server of this host.'),
    example('Check a member through ssh.', '-c ssh://zk1 --sudo'),
    example('Check a container.', '-c docker://zk1'),
    example('Check a member of an ensemble in zkops.yaml.', '--ensemble prod --member 2'),
    example(
      'Simulate a standalone 3.8.6 server on a copy, as JSON.',
      'version-2 --zookeeper 3.8.6 --role standalone --json',
    ),
    example(
      'Use a larger jute.maxbuffer, and search a peer for missing transactions.',
      'damaged --jvm-flag -Djute.maxbuffer=4194304 --peer version-2',
    ),
    example('Find out whether an earlier start lost data.', 'version-2 --check-history'),
  ]
  static override related = ['data repair', 'diagnose', 'log verify', 'snapshot verify', 'data ls', 'epoch check']
  static override archiveInputs = ['directory', '--config', '--log-dir', '--peer']
  static override args = { directory: DOCTOR_INPUT_ARG }
  static override flags = {
    ...DOCTOR,
    ...MEMBER,
    'assume-writable': Flags.boolean({
      summary: 'Assume that the server can write, although this mount is read-only.',
    }),
    'check-history': Flags.boolean({
      summary: 'Compare the tree with the older snapshots and logs to find data that an earlier start lost.',
    }),
  }

  async run(): Promise<DoctorResult> {
    const { args, flags: typedFlags } = await this.parse(DataDoctor, expandJvmFlags(this.argv))
    const flags = await this.withDefaultInput(typedFlags, [args.directory, swallowedPath(typedFlags)], {
      inPlace: true,
      members: 'first',
    })
    if (flags.member === undefined) requireOnlyPaths(flags, [args.directory, flags.config])
    const member = await memberToExamine(this.input(flags), args.directory)
    const result = await diagnose({
      ...doctorOptions(member?.dir ?? args.directory, flags),
      ...member,
      assumeWritable: flags['assume-writable'],
      checkHistory: flags['check-history'],
      checkHost: true,
      isHostServer: (flags as Pick<DoctorOptions, 'isHostServer'>).isHostServer,
      ...this.context,
    })
    process.exitCode = isHealthyResult(result) ? ExitCode.Ok : ExitCode.Findings
    return this.present(result, doctorText)
  }
}
