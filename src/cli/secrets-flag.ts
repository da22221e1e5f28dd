import * as Flags from '@oclif/core/flags'

/** Of every command that prints values of znodes. */
export const SECRETS = {
  'show-secrets': Flags.boolean({
    summary: 'Print values of known secret znodes too: credentials of Kafka, Solr, YARN, BookKeeper and Storm.',
  }),
}
