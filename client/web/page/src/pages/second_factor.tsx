/*
 * The second factor: the field for its code, and setting it up.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useEffect, useState } from 'preact/hooks';
import { Button, Dialog, Field } from '../show/controls';
import { attempt, copy } from '../show/notice';
import { CallError, call } from '../wire/call';
import { enrolment } from '../wire/password';
import { session, signOut } from '../wire/session';
import type { Result } from '../wire/types';
import { t } from '../words/words';

/* A scanner needs this many light modules around the code. */
const MARGIN = 4;

export const isAboutCode = (error: unknown, what = '') =>
  error instanceof CallError && Boolean(error.failure?.name.startsWith(`factor_code_${what}`));

/* A Japanese keyboard types full-width digits. */
export const plainCode = (typed: string) => typed.normalize('NFKC');

interface CodeProps {
  value: string;
  onValue: (code: string) => void;
  help?: string;
  isOptional?: boolean /* The session may have ended because the factor was reset. */;
}

export function CodeField({ isOptional, ...rest }: CodeProps) {
  return (
    <Field name={t('factor_code')} autocomplete="one-time-code" spellcheck={false} required={!isOptional} {...rest} />
  );
}

function QrCode({ modules }: { modules: string[] }) {
  const size = modules.length + 2 * MARGIN;
  const dark = modules.flatMap((row, y) =>
    Array.from(
      row.matchAll(/1+/g),
      run => `M${run.index + MARGIN} ${y + MARGIN}h${run[0].length}v1h-${run[0].length}z`,
    ),
  );
  return (
    <svg class="qr" viewBox={`0 0 ${size} ${size}`} role="img" aria-label={t('factor_qr')}>
      <rect width={size} height={size} fill="#fff" />
      <path d={dark.join('')} fill="#000" />
    </svg>
  );
}

function RecoveryCodes({ codes }: { codes: string[] }) {
  return (
    <Dialog
      title={t('factor_recovery')}
      about={t('factor_recovery_about')}
      foot={<Button onPress={() => copy(codes.join('\n'))}>{t('copy')}</Button>}
      ok={t('factor_saved')}
      only
      onOk={async () => {}}
      onClose={() => enrolment.done(true)}
    >
      <ul class="recovery mono">
        {codes.map(one => (
          <li>{one}</li>
        ))}
      </ul>
    </Dialog>
  );
}

function Enrolment({ isRequired }: { isRequired: boolean }) {
  const [offer, setOffer] = useState<Result<'factor.offer'>>();
  const [code, setCode] = useState('');
  const [codes, setCodes] = useState<string[]>();
  useEffect(() => {
    void attempt(async () => setOffer(await call('factor.offer', {}))).then(ok => ok || enrolment.done(false));
  }, []);
  if (codes || !offer) {
    return codes ? <RecoveryCodes codes={codes} /> : null;
  }
  const enrol = async () => {
    setCodes((await call('factor.enrol', { code: plainCode(code) })).recovery_codes);
    session.value &&= { ...session.value, factor: true };
  };
  return (
    <Dialog
      title={t('factor_title')}
      about={t(isRequired ? 'factor_required' : session.value?.factor ? 'factor_replaces' : 'factor_about')}
      foot={
        isRequired && (
          <button type="button" class="link" onClick={signOut}>
            {t('sign_out')}
          </button>
        )
      }
      ok={t('continue')}
      stays
      onOk={enrol}
      onClose={() => enrolment.done(false)}
    >
      <p>{t('factor_scan')}</p>
      <QrCode modules={offer.modules} />
      <p class="dim">
        {t('factor_key')}
        <br />
        <span class="mono">{offer.secret.replace(/(.{4})(?=.)/g, '$1 ')}</span>
      </p>
      <CodeField value={code} onValue={setCode} />
    </Dialog>
  );
}

/* The call that needed a second factor continues after this dialogue. */
export function EnrolmentDialog() {
  const reason = enrolment.asked.value;
  return reason ? <Enrolment isRequired={reason === 'required'} /> : null;
}
