/* The settings of an ensemble whose membership only the superuser can change. */
import type { Profile } from '../../../config/profiles/profile.ts'
import { isSince, type Release } from '../../../config/release.ts'
import { SUPER_DIGEST_KEY, superDigest } from '../../../config/super-digest.ts'
import type { SecretPrompt } from '../../../ensemble/inventory/password.ts'
import { ZkopsError } from '../../../support/errors.ts'

export interface Superuser {
  readonly user: string
  readonly password: string
  /** The file that the password was read from. */
  readonly file?: string | undefined
}

const ALGORITHM_KEY = 'DigestAuthenticationProvider.digestAlg'

export interface SuperuserOptions {
  readonly reconfig: boolean
  readonly user: string | undefined
  readonly file: string | undefined
}

/** If any option is set, reads the password from the file, ZKOPS_PASSWORD or a prompt. Throws `usage` or `input.*`. */
export async function readSuperuser(options: SuperuserOptions, prompt: SecretPrompt): Promise<Superuser | undefined> {
  const { reconfig, user = 'super', file } = options
  if (!reconfig && options.user === undefined && file === undefined) return undefined
  if (!/^[\w.@-]+$/.test(user)) {
    throw new ZkopsError('usage', 'invalid --auth-user: expected a name of letters, digits and . _ @ -')
  }
  const { passwordIn } = await import('../../../ensemble/inventory/password.ts')
  const password =
    file === undefined ? (process.env.ZKOPS_PASSWORD ?? (await promptAndConfirm(user, prompt))) : passwordIn(file)
  if (password === '') throw new ZkopsError('usage', `the password of ${user} is empty`)
  return { user, password, file }
}

async function promptAndConfirm(user: string, prompt: SecretPrompt): Promise<string> {
  const password = await prompt(`New password of ${user}: `)
  if (password !== (await prompt('Repeat the password: '))) throw new ZkopsError('usage', 'the passwords do not match')
  return password
}

/** Returns the profile with reconfig enabled. Throws `usage` if the release or a --set value prevents that. */
export function withReconfig(
  profile: Profile,
  superuser: Superuser,
  release: Release,
  set: ReadonlyMap<string, string>,
): Profile {
  if (!isSince(release, '3.5.3')) {
    throw new ZkopsError('usage', `--reconfig requires ZooKeeper 3.5.3 or later, not ${release.name}`)
  }
  const configured = (key: string): string | undefined =>
    set.get(key) ?? profile.settings[key]?.value ?? set.get(`zookeeper.${key}`)
  const algorithm = isSince(release, '3.7.0') ? configured(ALGORITHM_KEY) : undefined
  const settings = {
    reconfigEnabled: { value: 'true', why: 'The superuser can change the membership without restarts.' },
    standaloneEnabled: { value: 'false', why: 'A single server runs in quorum mode, so that members can be added.' },
    [SUPER_DIGEST_KEY]: {
      value: digestOf(superuser, algorithm),
      why: 'The superuser for reconfig. Without client TLS, its password crosses the network in plaintext.',
    },
  }
  const overridden = Object.entries(settings).find(([key, { value }]) => (set.get(key) ?? value) !== value)?.[0]
  const conflict = configured('skipACL') === 'yes' ? 'skipACL' : overridden
  if (conflict !== undefined) {
    throw new ZkopsError('usage', `--reconfig conflicts with the setting ${conflict}`, { hint: 'Remove that setting.' })
  }
  return { ...profile, settings: { ...profile.settings, ...settings } }
}

function digestOf({ user, password }: Superuser, algorithm: string | undefined): string {
  try {
    return superDigest(user, password, algorithm)
  } catch (cause) {
    throw new ZkopsError('usage', `invalid ${ALGORITHM_KEY} "${algorithm}": expected a hash such as SHA-256`, { cause })
  }
}
