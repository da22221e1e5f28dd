/* The commands of the program, which are loaded on first use, and the configuration that they run with. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Command } from '@oclif/core/command'
import type { Config } from '@oclif/core/config'
import type { PJSON } from '@oclif/core/interfaces'
import type { ZkopsCommand } from './base-command.ts'
import type { Translated, Vocabulary } from './words/translate.ts'

/** The build generates this from src/commands. */
export type CommandModules = ReadonlyMap<string, () => Promise<{ readonly default: Command.Class }>>

export interface Program extends Vocabulary {
  create(line: Translated): Promise<ZkopsCommand>
}

/** The parts of the configuration that oclif's Command and the zkops commands use. */
export interface QuickConfig
  extends Pick<
    Config,
    'root' | 'version' | 'bin' | 'topicSeparator' | 'scopedEnvVar' | 'scopedEnvVarKeys' | 'runHook'
  > {
  readonly program: Program
}

type Constructor = new (argv: string[], config: QuickConfig) => ZkopsCommand

export function programOf(root: string, modules: CommandModules): Program {
  const load = async (id: string): Promise<Command.Class> => {
    const importCommand = modules.get(id)!
    const { default: commandClass } = await importCommand()
    commandClass.id = id
    return commandClass
  }
  const program: Program = {
    ids: [...modules.keys()],
    async syntaxOf(id) {
      const { args, flags, baseFlags } = await load(id)
      return { args, flags: { ...baseFlags, ...flags } }
    },
    async create({ id, argv }) {
      const CommandClass = (await load(id)) as unknown as Constructor
      return new CommandClass(argv, quickConfig(root, program))
    },
  }
  return program
}

/**
 * Builds a command's configuration without searching the disk for plugins, hooks, themes or a user's package.json.
 * oclif's own loading takes longer than most commands, and runs twice. Help is rendered with the full Config.
 */
function quickConfig(root: string, program: Program): QuickConfig {
  const { name, version, oclif } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as PJSON
  const bin = oclif.bin ?? name
  const envVarName = (key: string): string => `${bin}_${key}`.toUpperCase()
  return {
    program,
    root,
    version,
    bin,
    topicSeparator: ' ',
    scopedEnvVar: (key) => process.env[envVarName(key)],
    scopedEnvVarKeys: (key) => [envVarName(key)],
    runHook: async () => ({ failures: [], successes: [] }),
  }
}
