/*
 * When the last backup was saved, whether a recovery key is, and the command for what is missing.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { ago } from '../show/time';
import type { Backup } from '../wire/types';
import { t, word } from '../words/words';
import { Command } from './members';

export const backupText = ({ state, saved_at, node }: Backup) =>
  saved_at ? t('backup_last', { ago: ago(saved_at), node }) : t(state ? 'backup_none' : 'backup_unknown');

export function BackupPanel({ backup }: { backup: Backup | undefined }) {
  if (!backup?.key) {
    return <p class="panel none">{t('backup_unknown')}</p>;
  }
  const duties = [
    [backup.key === 'lasting', word('backup_key', backup.key), t('backup_key_how'), 'muster cluster recovery-key FILE'],
    [backup.state === 'recent', backupText(backup), t('backup_how'), 'systemctl enable --now muster-snapshot.timer'],
  ] as const;
  return (
    <>
      {duties.map(([isDone, state, how, command]) => (
        <div class="panel body grid tighter">
          <h2 class="row">
            <span class={isDone ? 'dot' : 'dot w'} />
            {state}
          </h2>
          {!isDone && <p class="dim">{how}</p>}
          {!isDone && <Command text={command} />}
        </div>
      ))}
    </>
  );
}
