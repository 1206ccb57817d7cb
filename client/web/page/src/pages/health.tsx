/*
 * Is all well? One line that says so, the problems with their remedies, and the header's sign of trouble.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { cluster } from '../live/cluster';
import { Foreign } from '../show/foreign';
import { CodeLink } from '../show/help';
import { Icon } from '../show/icon';
import { Detail } from '../show/reason';
import { address } from '../show/route';
import { moment } from '../show/time';
import { atLeast } from '../wire/session';
import type { ClusterStatus, Problem } from '../wire/types';
import { problemWords } from '../words/trouble';
import { t, word } from '../words/words';
import { backupText } from './backup';
import { exportState } from './export';

/* Delivered malware stays among the problems for programs. People are shown its alert. */
const problemsShown = ({ problems }: ClusterStatus) =>
  (problems ?? []).filter(({ code }) => code !== 'malware' && code !== 'more_malware');

/* Where the problems of a topic are dealt with. */
const places = [
  [/^(deletion|expired):/, 'retention', 'see_plans'],
  [/^retention/, 'retention', 'retention'],
  [/^(appliance|log:|lines:|feed-)/, 'appliances', 'appliances'],
  [/^(export|dead-letters|outbox|paused)/, 'export', 'export'],
  [/^member:/, 'members', 'page_members'],
] as const;

function ProblemNote({ problem }: { problem: Problem }) {
  const words = problemWords(problem);
  const { text, helps, detail } = words ?? { text: problem.what, helps: problem.remedy };
  const [, tab, label] = places.find(([topics]) => topics.test(problem.topic ?? '')) ?? [];
  const lang = words ? undefined : 'en';
  return (
    <div class={`note ${problem.severe ? 'bad' : ''}`}>
      <Icon name="warn" />
      <details>
        <summary>
          <span lang={lang}>
            <Foreign text={text} max={1024} />
            <Detail text={detail} />
          </span>
          {helps && <span class="link">{t('what_helps')}</span>}
        </summary>
        <span lang={lang}>
          <Foreign text={helps} max={1024} />
        </span>
      </details>
      {label && <a href={address('system', tab)}>{t(label)}</a>}
      <CodeLink family="problem" code={problem.code} />
    </div>
  );
}

/* Who is silent, and as of when this node knows what it shows. */
function NoQuorum({ status }: { status: ClusterStatus }) {
  const silent = status.members.filter(member => !member.self && !member.connected);
  const age = status.freshness.age_ms;
  return (
    <div class="note bad" role="alert">
      <Icon name="warn" />
      <span>
        <b>{t('nothing_changes')}</b>{' '}
        {t('no_quorum', {
          who: silent.map(member => member.name).join(', ') || '?',
          node: status.node_name,
          time: age === null ? t('time_unknown') : moment(new Date(Date.now() - age)),
        })}
      </span>
    </div>
  );
}

/* The worst that can be said of the cluster; undefined while all is well. */
function troubleOf(status: ClusterStatus): { dot: string; text: string } | undefined {
  const problems = problemsShown(status);
  const members = { up: status.members.filter(one => one.connected || one.self).length, of: status.members.length };
  if (!status.quorum) {
    return { dot: 'b', text: t('health_none', members) };
  }
  if (problems.length > 0) {
    return { dot: problems.some(one => one.severe) ? 'b' : 'w', text: t('n_problems', { n: problems.length }) };
  }
  return members.up < members.of ? { dot: 'w', text: t('health', members) } : undefined;
}

/* Only administrators, who can mend them, are told of the lesser problems on every page. */
export function TroubleSign() {
  const trouble = cluster.value && troubleOf(cluster.value);
  return trouble && (trouble.dot === 'b' || atLeast('admin')) ? (
    <a class="row health" href={address('overview')}>
      <span class={`dot ${trouble.dot}`} />
      {trouble.text}
    </a>
  ) : null;
}

/* `isOld`: the node has stopped answering, so the status says nothing about the present. */
export function Health({ status, isOld }: { status: ClusterStatus; isOld: boolean }) {
  const { dot, text } = isOld
    ? { dot: 'o', text: t('health_unknown') }
    : (troubleOf(status) ?? { dot: '', text: t('all_is_well') });
  const [exporting, how] = exportState(status.export, status.quorum);
  return (
    <>
      <section class="panel health-line" aria-label={t('state')}>
        <b class="row">
          <span class={`dot ${dot}`} />
          {text}
        </b>
        <a href={atLeast('admin') ? address('cloud') : address('system', 'export')}>
          <span class="dim">Cisco XDR</span>{' '}
          {word('registration', status.registration.state === 'disabled' ? 'enabled' : status.registration.state)}
        </a>
        <a href={address('system', 'export')} title={how}>
          <span class="dim">{t('export')}</span> {exporting}
        </a>
        {status.backup?.state && <a href={address('system', 'backups')}>{backupText(status.backup)}</a>}
      </section>
      {!status.quorum && <NoQuorum status={status} />}
      {problemsShown(status).map(problem => (
        <ProblemNote key={problem.what} problem={problem} />
      ))}
    </>
  );
}
