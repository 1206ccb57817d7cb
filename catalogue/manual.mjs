/*
 * Words the problems, refusals and notes of the catalogue as entries of the manual, for generate.mjs.
 *
 * An entry's heading is exactly its code, because the web interface links there. Below it stand the message with
 * placeholders, the row's line "manual", and the remedy.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
const LINE_WIDTH = 120;
const HOLE = /\{(\w+)(?::([^{}]*))?\}/g;
const BY_KIND = { count: 'N', number: 'N', time: 'TIME', clock: 'TIME', day: 'DATE', cause: 'REASON' };
const BY_NAME = { other: 'NAME', feed: 'HOST' };

/* The sections of notes.md in their order, each with the paragraphs that stand above its entries. */
const NOTE_SECTIONS = {
  'Notes on answers': [
    `"Nothing found" can mean that there was no such mail, or that muster cannot know. When muster sees a gap that
    affects your question, it adds a note. The web interface shows notes above the answer, and the terminal prints them
    on standard error. In JSON they are in the list \`freshness.notes\`, or in \`notes\` for the help desk.`,
    `A note that is marked **Incomplete** here has \`incomplete\` set, because the answer lacks something that exists.
    It ends a CSV file with an \`ERROR\` row. The other notes help you to interpret the answer, and a CSV file from the
    web interface has a \`NOTE\` row for each.`,
  ],
  'Caveats of a triage': [
    `When a triage has assumed something, or may have missed something, its answer says so. In JSON, each caveat is a
    \`code\` in the list \`guesses\`.`,
  ],
  'Mail at the edge of a campaign': [
    'These codes of `guesses` appear only in JSON, because people see this mail as groups in the containment plan.',
  ],
  'Doctor: Cisco XDR': [
    `Each finding of \`muster doctor -o json\` has a \`code\` and a \`verdict\`. What the doctor has not tried has the
    verdict \`unknown\`, which does not affect the exit code. So have scripts test for \`warning\` and \`failure\`.`,
  ],
  'Doctor: the disk and files': [],
  'Doctor: the node': [],
  'Doctor: the cluster and its services': [],
  'Doctor: a node that does not answer': [],
};

/* Refusals name commands without backquotes: "List them: muster case list.", "(muster status shows both)". */
const BARE_COMMAND = /(?<=: |\(|with |use )muster(?: (?!shows |on )[\w-]+)+/g;

/* "On {node}: {said}" tells a reader nothing. */
const hasWords = (text = '') => /[a-z]{3}/.test(text.replaceAll(HOLE, ''));
const hasEntry = row => /^(problem|refusal)\./.test(row.code) && row.code !== 'refusal.done';
const adviceNames = row => row.advice?.split(', ') ?? [];
const rowsNamed = (name, rows) => rows.filter(({ code }) => [code, code.replace(/\..*/, '.*')].includes(name));

/* A code that no program words by the catalogue, such as most findings of `muster doctor`. */
export const isOnlyInManual = row => Boolean(row.noteSection) && !row.en && !row.ja;

/* The code as a user sees it: the row finding.sync_slow is `sync-slow`, and guess_cut is `cut`. */
function shownCode({ code }) {
  const name = code.replace(/^(\w+\.|guess_)/, '');
  return code.startsWith('finding.') ? name.replaceAll('_', '-') : name;
}

export function manualFaults(row, rows) {
  const unknown = adviceNames(row).filter(name => rowsNamed(name, rows).length === 0);
  const faults = unknown.map(name => `the advice ${name} is no row`);
  if (hasEntry(row) && !row.manual && !(hasWords(row.en) && hasWords(row.enHelp))) {
    faults.push('its message or remedy has no words of its own: explain it in a line "manual"');
  }
  if (row.noteSection && !Object.hasOwn(NOTE_SECTIONS, row.noteSection)) {
    faults.push(`manual.mjs has no section "${row.noteSection}"`);
  }
  if (row.noteSection && !row.manual) {
    faults.push(`it stands under "${row.noteSection}": explain it in a line "manual", or move it above that heading`);
  }
  return faults;
}

function placeholder(row, name) {
  const { kind } = row.holes.find(hole => hole.name === name);
  return BY_KIND[kind] ?? BY_NAME[name] ?? name.replace(/^(other|first|last)_/, '').toUpperCase();
}

/* A hole shows the value of the line "example", or else a placeholder. A phrase without an example is left out. */
function worded(row, text, rows) {
  const example = Object.fromEntries(row.example?.split(', ').map(pair => pair.split('=')) ?? []);
  const filled = text.replaceAll(HOLE, (_, name, form = '') => {
    if (form.includes('|')) {
      return form.split('|')[1];
    }
    const [member] = rowsNamed(`${form}.${example[name]}`, rows);
    if (member) {
      return worded(member, member.en, rows);
    }
    return example[name] ?? (form === 'phrase' ? '' : placeholder(row, name));
  });
  return row.code.startsWith('refusal.') ? filled.replace(/^\[\w+\] /, '').replaceAll(BARE_COMMAND, '`$&`') : filled;
}

/* Code and links stay on one line. */
function wrapped(text, first = '', indent = first) {
  const [start, ...words] = text.match(/(?:`[^`]*`|\[[^\]]*\]|\S)+/g);
  const lines = [first + start];
  for (const word of words) {
    const fits = lines.at(-1).length + 1 + word.length <= LINE_WIDTH;
    lines.push(fits ? `${lines.pop()} ${word}` : indent + word);
  }
  return lines.join('\n');
}

function remedy(row, rows) {
  const own = hasWords(row.enHelp) ? [worded(row, row.enHelp, rows)] : [];
  const advice = adviceNames(row)
    .flatMap(name => rowsNamed(name, rows))
    .map(one => worded({ ...one, example: row.example }, one.en, rows));
  if (advice.length > 1) {
    const lead = ['**What to do:**', ...own, 'Depending on the cause, muster gives one of these remedies.'];
    return [wrapped(lead.join(' ')), advice.map(text => wrapped(text, '- ', '  ')).join('\n')];
  }
  const sentences = [...own, ...advice];
  return sentences.length > 0 ? [wrapped(`**What to do:** ${sentences.join(' ')}`)] : [];
}

function entry(row, rows) {
  return [
    `### ${shownCode(row)}`,
    ...(hasWords(row.en) ? [wrapped(worded(row, row.en, rows), '> ')] : []),
    ...(row.manual ? [wrapped(row.manual)] : []),
    ...remedy(row, rows),
  ];
}

/* `rows` are sorted by code. Problems are grouped by section, with those of problems.txt first and in its order. */
export function manualPage(family, rows) {
  const listed = rows.filter(row => hasEntry(row) && row.code.startsWith(`${family}.`));
  const titleOf = row => (family === 'refusal' ? 'Refusals by name' : (row.section ?? 'Other problems'));
  const main = listed.filter(row => row.area === 'problems').sort((left, right) => left.line - right.line);
  const blocks = [...new Set([...main, ...listed].map(titleOf))].flatMap(title => [
    `## ${title}`,
    ...listed.filter(row => titleOf(row) === title).flatMap(row => entry(row, rows)),
  ]);
  return `\n${blocks.join('\n\n')}`;
}

export function notesPage(rows) {
  const blocks = Object.entries(NOTE_SECTIONS).flatMap(([title, paragraphs]) => [
    `## ${title}`,
    ...paragraphs.map(paragraph => wrapped(paragraph)),
    ...rows.filter(row => row.noteSection === title).flatMap(row => entry(row, rows)),
  ]);
  return `\n${blocks.join('\n\n')}`;
}
