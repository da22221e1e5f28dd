import * as Args from '@oclif/core/args'
import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { listProfiles, type ProfilesResult } from '../../operations/config/generate/profiles.ts'
import { profilesText, profileText } from '../../render/config/profiles.ts'
import { ZkopsError } from '../../support/errors.ts'

export default class ConfigProfiles extends ZkopsCommand {
  static override summary = 'List the hardware profiles for config generate, or show one.'
  static override description =
    'A profile describes a type of machine and workload: memory, log device, limits, zoo.cfg values with their reasons, and the lint warnings that it accepts.\n\nProfiles are YAML files. Those in ~/.config/zkops/templates/profiles (or under XDG_CONFIG_HOME) override the built-in ones, and can inherit from another profile with "extends: medium".'
  static override examples = [
    example('List all profiles.'),
    example('Show one profile with its reasons.', 'show medium'),
  ]
  static override related = ['config generate', 'config templates', 'config detect', 'config lint']
  static override completion = { profile: 'profile' } as const
  static override args = {
    action: Args.string({ description: 'show: print one profile in full', options: ['show'] }),
    profile: Args.string({ description: 'profile name or file' }),
  }

  async run(): Promise<ProfilesResult> {
    const { args } = await this.parse(ConfigProfiles)
    if (args.action !== undefined && args.profile === undefined) {
      throw new ZkopsError('usage', 'missing profile name after "show"', {
        missing: 'argument',
        hint: 'List the profiles with zkops config profiles.',
      })
    }
    const result = listProfiles(args.profile)
    this.print(args.profile === undefined ? profilesText(result) : profileText(result, this.stdoutTerminal.style))
    return result
  }
}
