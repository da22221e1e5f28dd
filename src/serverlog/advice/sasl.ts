import { type Advice, refine } from './advice.ts'

export const SASL_ADVICE: readonly Advice[] = refine(
  ['diagnose.sasl'],
  [
    {
      variant: 'fips-mode',
      when: /because FIPS mode is enabled|FIPS mode may/,
      phrase: 'does not allow DIGEST-MD5 logins, because fips-mode is on',
      remedy: 'Set fips-mode=false in zoo.cfg (-Dzookeeper.fips-mode=false on a client) and restart, or use Kerberos.',
    },
  ],
)
