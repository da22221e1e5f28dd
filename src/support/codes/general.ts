/* Usage errors, environment errors and internal errors. */
import { errorCatalogue, type FindingCatalogue } from '../finding.ts'

export const GENERAL_ERRORS = {
  bug: {
    summary: 'The command failed because of a bug in zkops.',
    cause: 'An internal error occurred that zkops does not handle.',
    evidence: 'The message and a stack trace (exit code 70).',
    remedy: 'Report the bug with the command line, the stack trace and, if possible, the input file.',
    source: 'zkops help scripting',
  },
  interrupted: {
    summary: 'The command was interrupted.',
    cause: 'It received a signal such as SIGINT, or was cancelled at the terminal.',
    evidence: 'Exit code 130.',
    remedy:
      'Run the command again. After an interrupted online change, run "zkops reconfig resume" or "zkops roll resume".',
    source: 'zkops help scripting',
  },
} satisfies FindingCatalogue

const USAGE = { evidence: 'The message names the flag or argument (exit code 2).', source: 'zkops help scripting' }

export const USAGE_ERRORS = errorCatalogue(USAGE, {
  usage: {
    summary: 'The command line is invalid.',
    cause: 'A flag or argument is unknown, missing, malformed, or conflicts with another.',
    remedy: 'Correct the command line. For the accepted flags, run the command with --help.',
  },
  'usage.ambiguous-id': {
    summary: 'A zxid, session id or point in time is ambiguous.',
    cause:
      'Digits without 0x can be decimal, hexadecimal, an age or a Unix time, and the readings select different data.',
    remedy: 'Run one of the printed commands. In scripts, write ids with 0x, ages as 4days and Unix times with @.',
  },
  'usage.ambiguous-time': {
    summary: 'A time without a zone is ambiguous.',
    cause: "This machine is not on UTC, and the time selects different data in UTC and in the machine's zone.",
    remedy: 'Pass --time-zone local or --time-zone UTC, or add an offset to the time.',
  },
  'usage.slow-expression': {
    summary: 'A regular expression exceeded its time limit.',
    cause: 'The expression backtracks excessively on the path or value of a znode.',
    remedy: 'Rewrite the expression without nested repetitions.',
  },
  'usage.stream': {
    summary: 'A streaming command does not accept --json.',
    cause: 'The --json flag prints one document, but this command writes a stream of records.',
    remedy: 'Use the format that the message names, usually --format jsonl.',
  },
  'usage.unknown-code': {
    summary: 'The code is unknown.',
    cause: 'The code is misspelled, or belongs to another release of zkops.',
    remedy: 'Run "zkops explain" to list the codes.',
  },
  'usage.unknown-command': {
    summary: 'The command is unknown.',
    cause: 'The name is misspelled, or belongs to another release of zkops.',
    remedy: 'Run "zkops help" to list the commands.',
  },
  'usage.unknown-ensemble': {
    summary: 'The inventory has no ensemble with that name.',
    cause: 'The name is misspelled, or another inventory file is in use.',
    remedy: 'Pass a name from the file to --ensemble, or select another file with --inventory.',
  },
  'usage.unknown-key': {
    summary: 'The configuration key is unknown.',
    cause: 'The argument is neither a key that ZooKeeper reads nor an existing file.',
    remedy: 'Run "zkops config explain" to list the keys.',
  },
  'usage.unknown-profile': {
    summary: 'The profile is unknown.',
    cause: 'The name is not that of a built-in profile.',
    remedy: 'Use a profile that the hint names, or pass the path of a profile file.',
  },
  'usage.unknown-schema': {
    summary: 'The schema is unknown.',
    cause: 'The name is misspelled, or belongs to another release of zkops.',
    remedy: 'Run "zkops schema" to list the schemas.',
  },
})

const ENVIRONMENT = { evidence: 'The message names what is missing (exit code 4).', source: 'zkops help install' }

export const ENVIRONMENT_ERRORS = errorCatalogue(ENVIRONMENT, {
  environment: {
    summary: 'A required program or resource is unavailable.',
    cause: 'This machine lacks something that the command needs.',
    remedy: 'Install or provide what the message names, and retry.',
  },
  'environment.command': {
    summary: 'An external command could not be started.',
    cause: 'The program is not installed or not executable, or its command in zkops.yaml is wrong.',
    remedy: 'Install the program, or correct the command in zkops.yaml.',
  },
  'environment.install': {
    summary: 'Maven could not download a ZooKeeper release.',
    cause: 'The version does not exist, or the Maven repository is unreachable.',
    remedy: 'Check the version and the error of Maven, or use a local release with --zookeeper-home.',
  },
  'environment.java': {
    summary: 'Java was not found, or is too old.',
    cause: 'Neither PATH nor JAVA_HOME leads to a Java runtime that can run the release.',
    remedy: 'Install Java 8 or later (17 for ZooKeeper 3.10), or set JAVA_HOME.',
  },
  'environment.maven': {
    summary: 'Maven was not found.',
    cause: 'Downloading a ZooKeeper release requires mvn on the PATH.',
    remedy: 'Install Maven, or use a local release with --zookeeper-home or ZOOKEEPER_HOME.',
  },
  'environment.kerberos': {
    summary: 'No Kerberos ticket for the server could be obtained.',
    cause:
      'The KDC is unreachable, a principal is unknown, the keytab or ticket is not valid, or the npm package "kerberos" is missing.',
    remedy: 'Correct the cause that the message names. "zkops help security" describes the requirements.',
  },
  'environment.native-client': {
    summary: 'The native ZooKeeper client could not be loaded.',
    cause: 'The optional npm package "zookeeper" is missing, or was not built for this platform.',
    remedy: 'Install the package as described in "zkops help install".',
  },
  'environment.ports': {
    summary: 'Too few free ports were found for a sandbox.',
    cause: 'Other processes or sandboxes use the ports that were tried.',
    remedy: 'Remove unused sandboxes with "zkops sandbox down", and retry.',
  },
  'environment.webassembly': {
    summary: 'WebAssembly, which reads transaction logs and snapshots, is unavailable.',
    cause: 'Node.js runs with --jitless, the processor lacks SIMD instructions, or memory cannot be reserved.',
    remedy: 'Remove --jitless, use a processor with SSE4.1 or NEON, or raise the memory limit, as the message says.',
  },
  'environment.program': {
    summary: 'The decoding program could not be run.',
    cause: 'The command in --decode-with is missing or not executable.',
    remedy: 'Pass a command line that sh can run to --decode-with.',
  },
})
