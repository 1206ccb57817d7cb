/*
 * When the last backup was saved and copied, whether a recovery key is saved, and the command for what is missing.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { plain } from '../show/foreign';
import { ago } from '../show/time';
import type { Backup } from '../wire/types';
import { t, word } from '../words/words';
import { Command } from './members';

export const backupText = ({ state, saved_at }: Backup) =>
  saved_at ? t('backup_last', { ago: ago(saved_at) }) : t(state ? 'backup_none' : 'backup_unknown');

const copyText = ({ copied_at, copied_to }: Backup) =>
  copied_at ? t('backup_copied', { ago: ago(copied_at), to: plain(copied_to) }) : t('backup_not_copied');

export function BackupPanel({ backup }: { backup: Backup | undefined }) {
  if (!backup?.key) {
    return <p class="panel none">{t('backup_unknown')}</p>;
  }
  const duties = [
    [backup.key === 'lasting', word('backup_key', backup.key), t('backup_key_how'), 'muster cluster recovery-key FILE'],
    [
      backup.state === 'recent',
      backup.saved_at && backup.node ? `${backupText(backup)} (${backup.node})` : backupText(backup),
      t('backup_how'),
      'systemctl enable --now muster-snapshot.timer',
    ],
    [Boolean(backup.copied_at), copyText(backup), t('backup_copy_how'), 'muster setup --copy-to USER@HOST:FOLDER'],
  ] as const;
  return (
    <>
      {duties.map(([isDone, state, how, command]) => (
        <div class="panel body grid tighter">
          <h2 class="row">
            <span class={isDone ? 'dot' : 'dot o'} />
            {state}
          </h2>
          {!isDone && <p class="dim">{how}</p>}
          {!isDone && <Command text={command} />}
        </div>
      ))}
    </>
  );
}
