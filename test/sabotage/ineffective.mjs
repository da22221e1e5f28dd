// Load this file with --import. It appends each step of the kind SABOTAGE_KIND to the file SABOTAGE_LOG, and makes
// step number SABOTAGE_STEP, or `all`, report success without having an effect. The kinds are:
//
//   files      a write, rename, link or removal below the working directory
//   requests   a request that changes znodes
//   reconfig   a reconfig request
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { resolve } from 'node:path'
import { Duplex } from 'node:stream'

const { SABOTAGE_KIND, SABOTAGE_LOG, SABOTAGE_STEP } = process.env
const { writeFileSync, writeSync } = fs
const log = fs.openSync(SABOTAGE_LOG, 'a')
let steps = 0

function isSabotaged(description) {
  const isSelected = ++steps === Number(SABOTAGE_STEP) || SABOTAGE_STEP === 'all'
  writeSync(log, `${isSelected ? 'sabotaged ' : ''}${description}\n`)
  return isSelected
}

function sabotageFiles() {
  const root = `${process.cwd()}/`
  const isStep = (verb, path) =>
    typeof path === 'string' &&
    resolve(path).startsWith(root) &&
    isSabotaged(`${verb} ${resolve(path).slice(root.length)}`)
  const wrap = (owner, name, replacement) => {
    const real = owner[name]
    owner[name] = (...args) => replacement(real, ...args)
  }
  for (const [owner, suffix, done] of [
    [fs.promises, '', Promise.resolve()],
    [fs, 'Sync', undefined],
  ]) {
    for (const verb of ['rename', 'link', 'copyFile']) {
      wrap(owner, verb + suffix, (real, from, to, ...rest) => (isStep(verb, to) ? done : real(from, to, ...rest)))
    }
    for (const verb of ['unlink', 'rm']) {
      wrap(owner, verb + suffix, (real, path, ...rest) =>
        fs.existsSync(path) && isStep(verb, path) ? done : real(path, ...rest),
      )
    }
    // The file is created, but its content goes to another directory.
    const decoy = (path, mode) => {
      writeFileSync(path, '', { flag: 'a', mode })
      return `${SABOTAGE_LOG}.decoy`
    }
    wrap(owner, `open${suffix}`, (real, path, flags, mode) =>
      /^[wa]/.test(flags) && isStep('write', path) ? real(decoy(path, mode), 'w+') : real(path, flags, mode),
    )
    wrap(owner, `writeFile${suffix}`, (real, path, data, options) =>
      isStep('write', path) ? real(decoy(path, options?.mode), data) : real(path, data, options),
    )
  }
  syncBuiltinESMExports()
}

const OP = { create: 1, delete: 2, getData: 4, setData: 5, setACL: 7, check: 13, multi: 14, create2: 15, reconfig: 16 }
const [CREATE_CONTAINER, CREATE_TTL] = [19, 21]
const WRITES = [OP.create, OP.delete, OP.setData, OP.setACL, OP.multi, OP.create2, CREATE_CONTAINER, CREATE_TTL]
const STAT_BYTES = 68
const STAT_VERSION = 32
const STAT_ACL_VERSION = 40
const REPLY_HEADER_BYTES = 20

function int(value) {
  const bytes = Buffer.alloc(4)
  bytes.writeInt32BE(value)
  return bytes
}
const sized = (...parts) => Buffer.concat([int(Buffer.concat(parts).length), ...parts])

function readerOf(bytes, start) {
  let at = start
  const take = (length) => bytes.subarray(at, (at += length))
  const reader = { take, int: () => take(4).readInt32BE(), buffer: () => take(Math.max(reader.int(), 0)) }
  return reader
}

function skipAcl(request) {
  for (let left = request.int(); left > 0; left--) {
    request.int()
    request.buffer()
    request.buffer()
  }
}

function statWith(offset, version) {
  const stat = Buffer.alloc(STAT_BYTES)
  stat.writeInt32BE(version, offset)
  return stat
}

/** Consumes a write request, and returns the body of its successful reply. */
function successOf(type, request) {
  if (type === OP.multi) return multiSuccessOf(request)
  const path = request.buffer()
  if (type === OP.delete || type === OP.check) {
    request.int()
    return []
  }
  if (type === OP.setACL) {
    skipAcl(request)
    return [statWith(STAT_ACL_VERSION, request.int() + 1)]
  }
  request.buffer()
  if (type === OP.setData) return [statWith(STAT_VERSION, request.int() + 1)]
  skipAcl(request)
  request.take(type === CREATE_TTL ? 12 : 4)
  return type === OP.create ? [sized(path)] : [sized(path), Buffer.alloc(STAT_BYTES)]
}

function multiSuccessOf(request) {
  const results = []
  for (let type = request.int(); type !== -1; type = request.int()) {
    request.take(5)
    results.push(int(Math.min(type, OP.create2)), Buffer.of(0), int(0), ...successOf(type, request))
  }
  return [...results, int(-1), Buffer.of(1), int(-1)]
}

/** Returns the reply with the configuration that the request would have produced from the current one. */
function reconfigSuccessOf(request, current) {
  const list = () => request.buffer().toString().split(',').filter(Boolean)
  const joining = list()
  const replaced = [...list().map((id) => `server.${id}`), ...joining.map((line) => line.split('=')[0])]
  const members = list()
  const lines = current.buffer().toString().split('\n')
  const version = BigInt(`0x${lines.pop().replace('version=', '')}`) + 1000n
  const kept = lines.filter((line) => !replaced.includes(line.split('=')[0]))
  const config = [...(members.length > 0 ? members : [...kept, ...joining].sort()), `version=${version.toString(16)}`]
  return [sized(Buffer.from(config.join('\n'))), current.take(STAT_BYTES)]
}

/** Returns a function that takes the chunks of a stream, and returns its complete frames after `change`. */
function frameMapper(change) {
  let input = Buffer.alloc(0)
  return (chunk) => {
    input = Buffer.concat([input, chunk])
    const frames = []
    while (input.length >= 4 && input.length >= 4 + input.readInt32BE(0)) {
      const end = 4 + input.readInt32BE(0)
      frames.push(change(input.subarray(0, end)))
      input = input.subarray(end)
    }
    return Buffer.concat(frames)
  }
}

/** A proxy inside the socket. The server gets a read in place of the write, so its replies stay in order. */
function interpose(socket, types) {
  let withheld
  const onReply = frameMapper((frame) => {
    if (withheld === undefined || frame.readInt32BE(4) !== withheld.readInt32BE(4)) return frame
    const type = withheld.readInt32BE(8)
    const request = readerOf(withheld, 12)
    const body =
      type === OP.reconfig ? reconfigSuccessOf(request, readerOf(frame, REPLY_HEADER_BYTES)) : successOf(type, request)
    return sized(frame.subarray(4, 16), int(0), ...body)
  })
  const { emit } = socket
  socket.emit = (event, ...args) => emit.call(socket, event, ...(event === 'data' ? [onReply(args[0])] : args))
  return frameMapper((frame) => {
    const type = frame.readInt32BE(8)
    // The handshake begins with 0, and pings have a negative xid.
    if (frame.readInt32BE(4) <= 0 || !types.includes(type) || !isSabotaged(`request of type ${type}`)) return frame
    withheld = frame
    return sized(frame.subarray(4, 8), int(OP.getData), sized(Buffer.from('/zookeeper/config')), Buffer.of(0))
  })
}

function sabotageRequests(types) {
  const isConnectRequest = (chunk) => chunk instanceof Uint8Array && chunk.length === 49 && chunk[3] === 45
  const proxies = new WeakMap()
  // A relayed connection writes the same bytes again, to a pipe that has no replies.
  const forwarded = new WeakSet()
  const { write } = Duplex.prototype
  Duplex.prototype.write = function (chunk, ...rest) {
    const isNewSession = !proxies.has(this) && isConnectRequest(chunk) && !forwarded.has(chunk)
    if (isNewSession) proxies.set(this, interpose(this, types))
    if (!proxies.has(this)) return write.call(this, chunk, ...rest)
    const frames = proxies.get(this)(chunk)
    forwarded.add(frames)
    return write.call(this, frames, ...rest)
  }
}

if (SABOTAGE_KIND === 'files') sabotageFiles()
else sabotageRequests(SABOTAGE_KIND === 'reconfig' ? [OP.reconfig] : WRITES)
