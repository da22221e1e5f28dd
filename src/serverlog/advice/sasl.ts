import { type Advice, refine } from './advice.ts'

export const SASL_ADVICE: readonly Advice[] = refine('diagnose.sasl', [
  {
    variant: 'fips-mode',
    when: /because FIPS mode is enabled|FIPS mode may/,
    phrase: 'does not allow DIGEST-MD5 logins, because fips-mode is on',
    remedy: 'Set fips-mode=false in zoo.cfg (-Dzookeeper.fips-mode=false on a client), or use Kerberos.',
  },
  {
    variant: 'ticket-refresh',
    when: /TGT cannot be renewed|xiting refresh thread|refresh thread exit/,
    phrase: 'stopped renewing its Kerberos ticket, so its logins fail once the ticket expires',
    remedy:
      'Log in with a keytab (useKeyTab=true, useTicketCache=false), check the clock and the KDC, and run zkops roll restart.',
  },
])
