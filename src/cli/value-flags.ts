import * as Flags from '@oclif/core/flags'

/** Of every command that prints values of znodes. */
export const SECRETS = {
  'show-secrets': Flags.boolean({
    summary: 'Print values of known secret znodes too: credentials of Kafka, Solr, YARN, BookKeeper and Storm.',
  }),
}

/** What is printed of values, as renderers take it. */
export function valueOptions(flags: {
  readonly 'no-data': boolean
  readonly 'show-secrets': boolean
  readonly 'data-width': number
}) {
  return { data: !flags['no-data'], showSecrets: flags['show-secrets'], dataWidth: flags['data-width'] }
}
