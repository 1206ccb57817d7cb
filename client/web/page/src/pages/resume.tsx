/*
 * Ending the pause after a restore: an administrator reads the settings that came back, and resumes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { useState } from 'preact/hooks';
import { useReply } from '../live/reply';
import { Button, Dialog } from '../show/controls';
import { Foreign } from '../show/foreign';
import { call } from '../wire/call';
import type { Resumed } from '../wire/types';
import { codedText } from '../words/coded';
import { t, word } from '../words/words';
import { Figures } from './deletion';

/* Their values are names that people chose. The others are numbers, or words of muster's. */
const NAMING = ['archive_prefix', 'appliances', 'users', 'api_client', 'api_tokens', 'watches', 'recovery_keys'];

function Value({ name, value }: Resumed['settings'][number]) {
  if (NAMING.includes(name) || value.includes('://')) {
    return <Foreign text={value || '–'} max={2048} />;
  }
  const words = value.split(',').map(one => word('restored_value', one));
  return <>{words.join(', ')}</>;
}

const isWayIn = ({ name, value }: Resumed['settings'][number]) =>
  name === 'api_tokens' ? Boolean(value) : name === 'proxy' && value === 'enabled';

/* A plan that waits needs a confirmation of its own. */
function Due() {
  const retention = useReply('retention.status', {}).value;
  const plans = retention?.plans?.filter(plan => !plan.waits) ?? [];
  if (!retention || plans.length === 0) {
    return null;
  }
  return (
    <>
      <h3>{t('plans')}</h3>
      <Figures plans={plans} retention={retention} />
    </>
  );
}

export function Resume() {
  const [shown, show] = useState<Resumed | null>(null);
  const look = async () => show(await call('cluster.resume', { trial: true }, { reads: true }));
  return (
    <>
      <Button does="cluster.resume" onPress={look}>
        {t('review_restored')}
      </Button>
      {shown && (
        <Dialog
          title={t('resume_title')}
          about={t('resume_about')}
          ok={t('resume_cluster')}
          danger
          does="cluster.resume"
          onOk={() => call('cluster.resume', {})}
          onClose={() => show(null)}
        >
          <table>
            <tbody>
              {shown.settings.map(setting => (
                <tr key={setting.name}>
                  <th scope="row">{word('restored', setting.name)}</th>
                  <td>
                    <Value {...setting} />
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
          {shown.settings.some(isWayIn) && <p>{codedText({ code: 'restored_access' })}</p>}
          <Due />
        </Dialog>
      )}
    </>
  );
}
