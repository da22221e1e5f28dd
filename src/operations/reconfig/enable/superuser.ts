/* Creates the password of a new superuser, and records the login in zkops.yaml. */
import { randomBytes } from 'node:crypto'
import { lstatSync } from 'node:fs'
import { dirname, relative, resolve } from 'node:path'
import { createWriteChange, type Draft, draftOf } from '../../../change/files/write.ts'
import { inventoryFile, updatedInventory } from '../../../change/install/inventory.ts'
import { passwordIn } from '../../../ensemble/inventory/password.ts'
import { readInventory } from '../../../ensemble/inventory/read.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import { type Change, refusedPreview, withNotes } from '../../../support/change.ts'
import { attemptUnless, ZkopsError } from '../../../support/errors.ts'
import { statOf } from '../../../support/file-status.ts'
import { quoted } from '../../../support/shell-words.ts'

export interface NewSuperuser {
  readonly user: string
  readonly password: string
  readonly file: string
  /** The file is from an earlier run. */
  readonly exists: boolean
}

const USER = 'super'
const PASSWORD_BYTES = 24
const PRIVATE_MODE = 0o600
const GROUP_AND_OTHER_BITS = 0o077

/** The password file is placed beside the inventory, or in the working directory if there is no inventory. */
function passwordFilePath(target: Target): string {
  return resolve(dirname(inventoryFile(target) ?? '.'), `${target.ensemble}-${USER}.password`)
}

/** The flags with which later commands log in, if no inventory records the login. */
export const loginFlags = (target: Target): string =>
  ` --auth-user ${USER} --password-file ${quoted(passwordFilePath(target))}`

/**
 * Generates a password, or reads the one that an earlier run has stored. Nothing is written yet. Returns undefined if
 * the target already has a login, or has no ensemble name. Throws `input.*` and `refused.target-exists`.
 */
export function newSuperuser(target: Target): NewSuperuser | undefined {
  if (target.auth !== null || target.ensemble === null) return undefined
  const file = passwordFilePath(target)
  const stats = lstatSync(file, { throwIfNoEntry: false })
  if (stats === undefined) {
    return { user: USER, password: randomBytes(PASSWORD_BYTES).toString('base64url'), file, exists: false }
  }
  const isPrivate = stats.isFile() && stats.uid === process.getuid?.() && (stats.mode & GROUP_AND_OTHER_BITS) === 0
  if (isPrivate) return { user: USER, password: passwordIn(file), file, exists: true }
  throw new ZkopsError('refused.target-exists', `${file} already exists, and is not a private file of this user`, {
    file,
    hint: `Move it away, or use it by passing${loginFlags(target)}`,
  })
}

/** The edit that gives the inventory a login, unless it has one. */
function inventoryDrafts(target: Target, user: string, file: string): readonly Draft[] {
  const inventory = inventoryFile(target)
  if (inventory === undefined || readInventory(inventory).ensemble(target.ensemble).auth !== null) return []
  const relativePath = relative(dirname(inventory), file)
  // The path is stored as an absolute one if it would leave the inventory's directory or begin with a tilde.
  const passwordFile = /^(\.\.|~)/.test(relativePath) ? resolve(file) : relativePath
  return updatedInventory(target, { fields: { auth: { user, passwordFile } } }).drafts
}

const planFileWrites = (drafts: readonly Draft[]): Change => createWriteChange('reconfig enable', drafts, {}, '.', [])

/** The files are written before the first restart, so that no server ever has a superuser whose password is lost. */
function withFiles(roll: Change, drafts: readonly Draft[], notes: readonly string[]): Change {
  const write = planFileWrites(drafts)
  const plan = withNotes(roll.plan, notes)
  if (write.refused !== null) return refusedPreview(plan, write.refused, roll.findings)
  async function apply(): ReturnType<Change['apply']> {
    if ((await write.apply()).verified.every(({ ok }) => ok)) return roll.apply()
    throw new ZkopsError('stopped.output', 'the login of the superuser was not stored, so no member was changed')
  }
  return { ...roll, plan, apply }
}

const inventoryNote = ({ file, keep }: Draft): string =>
  `records the login as auth in ${file}; the old file is kept as ${keep}`

/** Adds the password file and the inventory's `auth` to the roll that sets up the superuser. */
export function withRecordedLogin(roll: Change, target: Target, superuser: NewSuperuser | undefined): Change {
  if (roll.refused !== null) return roll
  if (superuser === undefined) return withGivenLogin(roll, target)
  const { user, password, file, exists } = superuser
  const inventoryEdits = inventoryDrafts(target, user, file)
  const source = exists ? `the password in ${file}` : `a new password in the private file ${file}`
  const notes = [
    `sets up the superuser "${user}" with ${source}; keep it out of version control`,
    ...inventoryEdits.map(inventoryNote),
  ]
  if (inventoryEdits.length === 0) {
    notes.push(`the login is not recorded, so later changes need${loginFlags(target)}`)
  }
  // `draftOf` returns undefined only for a file that already has the content, and this file is new.
  const passwordDrafts = exists ? [] : [draftOf(file, `${password}\n`, PRIVATE_MODE)!]
  return withFiles(roll, [...passwordDrafts, ...inventoryEdits], notes)
}

/**
 * The edit that records the login that the user has passed, if the inventory can be updated. A login without a permanent
 * password file is not recorded, because every later command would ask for the password.
 */
function givenLoginDrafts(target: Target): readonly Draft[] {
  const { auth } = target
  if (auth?.scheme !== 'digest' || auth.password.kind !== 'file') return []
  const { file } = auth.password
  const isPermanentFile = statOf(file)?.isFile() === true && !/^\/(dev|proc)\//.test(file)
  if (!isPermanentFile) return []

  const drafts = attemptUnless(ZkopsError, () => inventoryDrafts(target, auth.user, file)) ?? []
  return planFileWrites(drafts).refused === null ? drafts : []
}

function withGivenLogin(roll: Change, target: Target): Change {
  const drafts = givenLoginDrafts(target)
  return drafts.length === 0 ? roll : withFiles(roll, drafts, drafts.map(inventoryNote))
}

/** The change that only records the login. Undefined if there is nothing to record. */
export function loginRecording(target: Target): Change | undefined {
  const drafts = givenLoginDrafts(target)
  if (drafts.length === 0) return undefined
  const write = planFileWrites(drafts)
  return { ...write, plan: withNotes(write.plan, ['reconfig is enabled, so this only records the login as auth']) }
}
