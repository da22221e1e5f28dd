import { expect, test } from 'vitest'
import { confirmed, isChange, printedCommands } from './operator-printed.ts'

test.each([
  [
    'which loses nothing. Run: sudo chown 999 /var/lib/zookeeper (the server cannot write)',
    ['sudo chown 999 /var/lib/zookeeper'],
  ],
  ['Run "sudo mount /data", and then "sudo zkops data repair".', ['sudo mount /data', 'sudo zkops data repair']],
  [
    'For the others, run:\n  zkops doctor --member 2\n  zkops doctor --member 3',
    ['zkops doctor --member 2', 'zkops doctor --member 3'],
  ],
  ['Run: sudo chown -R zookeeper /data/version-2/. Then wait.', ['sudo chown -R zookeeper /data/version-2/']],
  [
    'Remedies, least data loss first\n  1. sudo env "PATH=$PATH" zkops data repair --remedy log.empty\n     loses: nothing',
    ['sudo env "PATH=$PATH" zkops data repair --remedy log.empty'],
  ],
  ['Resume it with "kill -CONT 17".', ['kill -CONT 17']],
  ['Resume it with "kill -CONT PID".', []],
  ['Check the owner ("ls -ld", "findmnt -T").', []],
  ['Make the service user the owner (chown), and mount the disk.', []],
])('the operator copies the complete commands of: %s', (text, lines) => {
  expect(printedCommands(text).map(({ line }) => line)).toEqual(lines)
})

test('a false condition or "as root" applies only to the commands of its sentence', () => {
  expect(
    printedCommands(
      'If the disk is attached, run "mount /data" as root. If the disk was replaced, run: zkops data repair',
    ),
  ).toEqual([
    { line: 'mount /data', isRuledOut: false, isForRoot: true },
    { line: 'zkops data repair', isRuledOut: true, isForRoot: false },
  ])
})

test('a change is confirmed once, with or without sudo', () => {
  expect(['sudo zkops data repair', 'zkops roll restart', 'zkops data doctor'].map(isChange)).toEqual([
    true,
    true,
    false,
  ])
  expect(confirmed(confirmed('zkops data repair'))).toBe('zkops data repair --execute')
})
