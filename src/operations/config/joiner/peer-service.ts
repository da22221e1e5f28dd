/*
 * Builds a new server's service as a copy of that of a peer, a member whose host was inspected. Moves map the peer's
 * paths to the new server's. Fallback commands stop and start the server without a unit.
 */

import { parseJvmFlags } from '../../../config/jvm-env.ts'
import { quoted } from '../../../support/shell-words.ts'
import type { InstallPaths } from '../generate/service.ts'
import { byHandCommands, byHandFiles } from './by-hand.ts'
import { copyOf, instanceMoves } from './copy.ts'
import type { GeneratedJoiner } from './member-files.ts'
import { jvmOptions, type Peer } from './peer.ts'
import { peerRequirements } from './peer-requirements.ts'
import type { Service } from './service.ts'
import { copiedTexts, privateFileOf, type ServiceInputs } from './service-source.ts'
import { confDirSetting, movesOf, type ServiceTarget } from './service-target.ts'

export function peerService(
  peer: Peer,
  { sharesHost = false }: Pick<GeneratedJoiner, 'sharesHost'>,
  target: ServiceTarget,
  inputs: ServiceInputs,
  confPaths: ReadonlyMap<string, string>,
): Service {
  const { id, user, byHand } = peer
  const ownMoves = movesOf(inputs, peer.config, target)
  const moves = [...instanceMoves(peer, target.unit, ownMoves), ...ownMoves]
  const generatedFiles = byHand === undefined ? [] : byHandFiles(peer, byHand, target)
  const copy = copyOf(
    withConfDirSetting(peer, target),
    { ...target, moves, keepsFiles: sharesHost, privateFile: privateFileOf(inputs) },
    confPaths,
    generatedFiles,
  )

  const fallbackCommands =
    copy.initScript === undefined ? byHandCommands(peer, target) : initScriptCommands(copy.initScript)
  const texts = [...copiedTexts(inputs), ...generatedFiles].map(({ text }) => text)
  const { heapBytes } = parseJvmFlags('', jvmOptions(peer.command))
  return {
    user,
    copy,
    files: copy.files.map(({ name, bytes }) => ({ name, bytes })),
    origin: {
      id,
      isByHand: byHand !== undefined,
      hasConfDir: copy.confDir !== undefined,
      hasPrivateConfDir: copy.confDir?.isPrivate === true,
      heapBytes,
    },
    requires: peerRequirements(peer, target, { copy, moves, confPaths, texts }),
    fallbackCommands,
    // A member that is replaced in place gets no unit.
    commands: inputs.hasOwnSettings && byHand !== undefined ? fallbackCommands : undefined,
  }
}

function withConfDirSetting(peer: Peer, target: ServiceTarget): Peer {
  const texts = peer.files.map(({ text }) => text)
  const setting = confDirSetting(texts, peer.config, target)
  const files = peer.files.map((file) => (file.role === 'unit' ? { ...file, text: file.text + setting } : file))
  return { ...peer, files }
}

function initScriptCommands(path: string): InstallPaths['commands'] {
  return { start: `${quoted(path)} start`, stop: `${quoted(path)} stop` }
}
