import * as Flags from '@oclif/core/flags'
import { example } from '../../cli/base-command.ts'
import { ROLL, ROLLBACK, rollOptions } from '../../cli/flags/roll.ts'
import { OnlineChangeCommand } from '../../cli/online-change-command.ts'
import { prepareRoll } from '../../operations/roll/prepare.ts'
import { type PhaseDiff, tlsKind } from '../../operations/roll/tls/tls.ts'
import type { RollResult } from '../../render/roll/roll.ts'

const STORES = { helpValue: '<file>', helpGroup: 'QUORUM TLS', exclusive: ['off'] }
const { member: _, ...ALL_MEMBERS } = ROLL

export default class RollTls extends OnlineChangeCommand {
  static override summary = 'Enable or disable quorum TLS without downtime.'
  static override description =
    'Run three rolling restarts: accept both protocols and send plaintext, accept both and send TLS, then TLS only. Every election port must present its certificate before any member sends TLS. A partial migration continues from its current phase, and --off reverses the phases.\n\nRequires ZooKeeper 3.5.5 or later. Key and trust stores on this machine are checked first. Refused (exit 5) if a certificate has expired, is not trusted by another member, or does not match its host.\n\nIf the roll is interrupted or stops (exit 6), run "zkops roll resume".'
  static override examples = [
    example(
      'Preview all phases and the changes to each file.',
      "--key-store '/etc/zookeeper/{host}.pem' --trust-store /etc/zookeeper/ca.pem -c ssh://zk1 --sudo --dry-run",
    ),
    example('Disable quorum TLS for an ensemble of zkops.yaml, without a prompt.', '--off --ensemble prod --execute'),
  ]
  static override related = ['roll abort', 'roll config', 'roll restart', 'roll resume', 'roll status', 'roll upgrade']
  static override flags = {
    ...ALL_MEMBERS,
    ...ROLLBACK,
    'key-store': Flags.string({
      summary: 'Key store path on each member, with optional {id} and {host} placeholders (default: from its zoo.cfg).',
      ...STORES,
    }),
    'trust-store': Flags.string({
      summary:
        'Trust store path on each member, with optional {id} and {host} placeholders (default: from its zoo.cfg).',
      ...STORES,
    }),
    'store-password-file': Flags.string({
      summary:
        'Local file with the password of both stores. Each member gets it in a private file, or else in zoo.cfg.',
      ...STORES,
    }),
    'trust-store-password-file': Flags.string({
      summary: 'Local file with the password of the trust store (default: --store-password-file).',
      ...STORES,
    }),
    off: Flags.boolean({ summary: 'Switch from TLS back to plaintext.', helpGroup: 'QUORUM TLS' }),
  }

  async run(): Promise<RollResult & { readonly files: readonly PhaseDiff[] }> {
    const { flags } = await this.parse(RollTls)
    const { off, 'key-store': keyStore, 'trust-store': trustStore, 'store-password-file': storePasswordFile } = flags
    const trustStorePasswordFile = flags['trust-store-password-file']
    let files: readonly PhaseDiff[] = []
    const kind = tlsKind({ off, keyStore, trustStore, storePasswordFile, trustStorePasswordFile }, (diffs) => {
      files = diffs
    })
    const change = await prepareRoll(
      { ...(await rollOptions({ ...flags, member: undefined }, this.targets)), kind: 'roll tls' },
      this.context,
      kind,
    )
    return this.applyPrepared({ change, files }, flags)
  }
}
