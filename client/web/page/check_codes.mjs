/*
 * Fails unless the page can word every problem and refusal that the daemon can send: check_codes.mjs ROOT. It compares
 * src/words/problems.ts, refusals.ts and outcomes.ts with the C sources. It needs no package, so the build runs it even
 * without a network.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const root = process.argv[2];
const read = path => readFileSync(join(root, path), 'utf8');
const load = name => {
  const code = read(`client/web/page/src/words/${name}.ts`).replace(/\} as const\b[^;]*;/, '};');
  return import(`data:text/javascript,${encodeURIComponent(code)}`);
};
const { holes, problems, phrases, terms } = await load('problems');
const { refusals, failures, reasons, cloudErrors, kinds, findings, exampleWords } = await load('refusals');
const { outcomes, needNames } = await load('outcomes');
const { sentences } = await load('sentences');

/* Without comments that begin a line, and with adjacent strings joined. */
const source = path =>
  read(path)
    .replaceAll(/^\s*\/\*.*?\*\//gms, '')
    .replaceAll(/(?<!\\)"\s*\n\s*"/g, '');
const all = (text, pattern) => [...text.matchAll(pattern)].map(match => match.slice(1));
const holesOf = text => all(text, /\{(\w+)/g).flat();

const faults = [];
function need(isMet, fault) {
  if (!isMet) {
    faults.push(fault);
  }
}

/* Rows of a C table that is not found would otherwise pass. */
function rowsOf(path, pattern) {
  const rows = all(source(path), pattern);
  need(rows.length > 0, `${path}: no rows were found`);
  return rows;
}

function checkSentence(name, text, allowed, required = []) {
  for (const hole of required) {
    need(hole === 'said' || holesOf(text).includes(hole), `${name}: the hole {${hole}} is missing`);
  }
  for (const hole of holesOf(text)) {
    need(allowed.includes(hole), `${name}: there is no value for {${hole}}`);
  }
  for (const [label] of all(text, /\{@(\w+)/g)) {
    need(
      sentences[label]?.every(one => !one.includes('{')),
      `${name}: {@${label}} is no label of sentences.ts`,
    );
  }
}

/* The first `count` sentences must be Japanese; one more may be the English page's remedy. */
function checkRow(name, row, count, allowed, required = []) {
  for (let i = 0; i < count; i++) {
    need(/[\u3040-\u9fff]|^ ?\{[\w:]+\}$/.test(row?.[i] ?? ''), `${name}: a Japanese sentence is missing`);
  }
  for (const [i, text] of (row ?? []).entries()) {
    checkSentence(name, text, allowed, required[i]);
  }
}

function checkUnused(what, table, codes) {
  for (const code of Object.keys(table)) {
    need(codes.includes(code), `${what} ${code}: the daemon has no such code`);
  }
}

function checkProblems() {
  const table = 'server/health/problem_table.h';
  const declared = rowsOf(table, /^HOLE\((\w+), (\w+)\)/gm);
  const names = declared.map(([name]) => name);
  for (const [name, kind] of declared) {
    const here = Object.keys(holes).find(one => holes[one].includes(name)) ?? 'text';
    need(here === kind.toLowerCase(), `hole ${name}: it is of the kind ${kind}, not ${here}`);
  }
  const inEnglish = (code, ...texts) => {
    need(code.length <= 32 && texts.every(Boolean), `${code}: the code is too long, or an English sentence is missing`);
    checkSentence(code, texts.join(' '), names);
    return holesOf(texts.join(' '));
  };
  const rows = rowsOf(table, /^PROBLEM\((\w+),\s*"(.*)",\s*"(.*)"\)/gm);
  const parts = rowsOf(table, /^(PHRASE|ADVICE)\((\w+),\s*"(.*)"\)/gm);
  need(
    rows.length + parts.length === all(source(table), /^(PROBLEM|PHRASE|ADVICE)\(/gm).length,
    `${table}: a row cannot be read`,
  );
  for (const [code, what, remedy] of rows) {
    const name = code.toLowerCase();
    const allowed = [...inEnglish(code, what, remedy), 'error_code'];
    const advice = holesOf(remedy).filter(hole => hole === 'advice');
    checkRow(`problem ${name}`, problems[name], 2, allowed, [holesOf(what), advice]);
  }
  for (const [kind, code, words] of parts) {
    const name = code.toLowerCase();
    const own = inEnglish(code, words);
    need(!own.some(hole => holes.phrase.includes(hole)), `${code}: a phrase cannot contain another`);
    checkRow(`phrase ${name}`, phrases[name], 1, own, kind === 'PHRASE' ? [own] : []);
  }
  checkUnused(
    'problem',
    problems,
    rows.map(([code]) => code.toLowerCase()),
  );
  checkUnused(
    'phrase',
    phrases,
    parts.map(([, code]) => code.toLowerCase()),
  );
}

function checkTerms() {
  for (const [kind] of rowsOf('server/node/suspension.c', /case SUSPENSION_\w+: return "([a-z-]+)";/g)) {
    const name = kind.replaceAll('-', '_');
    need(terms[`suspension_${name}`] && terms[`mend_${name}`], `suspension ${kind}: a Japanese sentence is missing`);
  }
  for (const [code] of rowsOf('server/cloud/exchange_error.c', /^ {4}\{"(\w+)", "/gm)) {
    need(terms[`cloud_error_${code}`], `cloud error ${code}: a Japanese sentence is missing`);
  }
  for (const [code] of rowsOf('server/health/checks.c', /\[HTTP_BREAK_(?!NONE)\w+\] =\s*\{"([\w-]+)"/g)) {
    checkRow(`finding ${code}`, findings[code], 2, ['name']);
  }
}

/* A value has at most two words, such as "Ann Lee". More are a sentence. */
function checkExamples() {
  for (const [example] of all(
    read('protocol/include/protocol/key_table.h').replaceAll(/"\s*\\\n\s*"/g, ''),
    /FORM_\w+, \d,[\s\\]*"((?:[^"\\]|\\.)*)"/g,
  )) {
    const worded = Object.entries(exampleWords).reduce((text, pair) => text.replaceAll(...pair), example);
    need(!/\(|\w \w+ \w/.test(worded.replace(/`.*`/, '')), `example "${worded}": exampleWords lacks its English`);
  }
}

const withoutFormats = text => text.replaceAll(/%[.*\d]*(?:ll?|z)?[sduc]/g, '%');
const asInSource = beginning => beginning.replaceAll(/\{\w+\}/g, '%').replaceAll('"', '\\"');

const sourcesIn = folder =>
  readdirSync(join(root, 'server', folder))
    .filter(name => name.endsWith('.c'))
    .map(name => name.slice(0, -2));

/* What these files say is stored or sent as English text: with a case, an action, an appliance, the export, the
 * registration, an API client, the archive or the directory. */
const OUTCOME_SOURCES = {
  access: ['directory_jobs', 'directory_link', 'ldap_library'],
  appliance: sourcesIn('appliance'),
  archive: sourcesIn('archive'),
  cloud: [
    ...['bundle', 'casebook', 'casebook_json', 'cloud_action', 'cloud_casebook', 'cloud_connector', 'cloud_relay'],
    ...['connector', 'ctia', 'exchange', 'exporter', 'instance', 'registrar', 'visibility'],
  ],
  https: ['authorised_call', 'http_client', 'oauth', 'oauth_grant'],
  musterd: ['life_connector'],
};

/* Strings that are worded by a code, or are no messages for the page: by what precedes them, and one by one. */
const BEFORE_OTHER =
  /(STATUS_NO_MEMORY,|LOG_LEVEL_\w+,|fail_as\(\s*"\w+",\s*\w+,|"module_\w+",|"[ ,]*data \w+,?",|\[EXPORTER_HOLD_\w+\] =)\s*$/;
const OTHERS = [
  /* Parts of messages that have a row. */
  ...['% for that one, or ', 'the registration token', 'the request', 'has too many pages', 'cannot be read'],
  ...['filter for', 'the API client lacks the scope casebook'],
  ...['no device id', 'tenant or certificate is too long to store', 'no registration id', 'no list of devices'],
  ...['an unknown registration status', 'no confirmation of the deletion', "it is another device's"],
  'the name or the password is empty',
  /* Answers to commands that the page does not have. */
  ...['give 1 to % URLs, with commas between them', "a user's name cannot have a colon", 'name at most % servers'],
  'a URL must look like https://search.example.com:9200, without a user, a password or a query',
  'a prefix has lower-case letters and digits, and after the first also _',
  ...['a URL is required', 'this is no valid URL', 'a message is submitted with its copies'],
  /* Failures within the node, which follow a general sentence as its detail. */
  ...['start an HTTPS call: %', 'start libcurl', 'open the HTTPS client: %', 'not a valid cloud id', 'hold the CA'],
  ...['check the archive: %', 'connect to the archive: %', 'archive records: %', 'the archive is needed'],
  ...['record % is not found', 'record % is not found by its name'],
  ...['musterd is stopping', 'too many questions wait for the directory'],
  /* States of the export. */
  ...['not the leader', 'waiting to try again'],
  /* Sent to others, or internal. */
  ...[
    'clustermode machine ',
    'not answered',
    'a key in hexadecimal',
    'muster relay secret',
    "derive the relay's secret",
  ],
  ...['muster cluster', 'registered appliance', 'muster cloud check', 'muster cloud check: test data'],
];

/* Every string of several words that begins as a message does, however it is passed on. */
function messagesOf(path) {
  const text = source(path);
  return [...text.matchAll(/\/\*.*?\*\/|'(?:\\.|[^'])'|"((?:[^"\\]|\\.)*)"/gs)]
    .filter(match => match[1] && !BEFORE_OTHER.test(text.slice(Math.max(0, match.index - 120), match.index)))
    .map(match => withoutFormats(match[1]).replace(/^%(?=[a-z])|\\n.*/g, ''))
    .filter(words => /^([a-z%]|`\w+`|Cisco|OpenSearch|TLS)/.test(words) && /[a-zA-Z]{2}:? [a-zA-Z]/.test(words));
}

/* The last value of a message may be appended to its string elsewhere. */
const stemsOf = beginning => [beginning.replace(/%$/, ''), beginning.replace(/: %$/, '')];

function checkOutcomes() {
  const beginnings = Object.keys({ ...outcomes, ...reasons, ...cloudErrors }).map(asInSource);
  const whole = [...OTHERS, ...beginnings.flatMap(stemsOf)];
  for (const parts of rowsOf('server/appliance/readiness.c', /\badd_need\(\w+, "(.+?)", (?:"(.+?)")?/g)) {
    const name = parts.join(' ').trim();
    need(needNames[name], `need "${name}" has no row in outcomes.ts`);
  }
  for (const [folder, names] of Object.entries(OUTCOME_SOURCES)) {
    for (const path of names.map(name => `server/${folder}/${name}.c`)) {
      for (const words of messagesOf(path)) {
        need(
          whole.includes(words) || beginnings.some(beginning => words.startsWith(beginning)),
          `${path}: "${words}" has no row in outcomes.ts`,
        );
      }
    }
  }
}

/* A failure has a value for each conversion of its message, up to STATUS_VALUES_MAX. */
function checkFailures(sources) {
  const named = all(sources, /\bfail_as\(\s*"(\w+)",[^"]+"((?:[^"\\]|\\.)*)"/g);
  need(named.length === all(sources, /\bfail_as\(/g).length, 'a call of fail_as() cannot be read');
  for (const [name, message] of named) {
    const values = ['0', '1', '2'].slice(0, all(withoutFormats(message), /%/g).length);
    checkRow(`failure ${name}`, failures[name], 2, values);
  }
  checkUnused(
    'failure',
    failures,
    named.map(([name]) => name),
  );
}

function checkRefusals() {
  const server = readdirSync(join(root, 'server'))
    .filter(folder => !folder.includes('.'))
    .flatMap(folder => readdirSync(join(root, 'server', folder)).map(name => `server/${folder}/${name}`))
    .filter(path => path.endsWith('.c'))
    .map(source)
    .join('');
  const stored = rowsOf('store/apply/refusal.c', /\[REFUSAL_(?!NONE\])\w+\] =\s*\{"(\w+)"/g);
  for (const word of new Set([...stored.flat(), ...all(server, /"\[(\w+)\] /g).flat(), ...Object.keys(refusals)])) {
    checkRow(`refusal ${word}`, refusals[word], 2, ['reason']);
  }
  const aboutInput = [
    'client/mime/mime_mail.c',
    'protocol/rpc/password_rule.c',
    'protocol/extract/delivery_query.c',
    'client/connection/mail_reader.c',
    ...['terms', 'text', 'value'].map(name => `protocol/extract/search_${name}.c`),
  ].map(source);
  checkFailures(server + aboutInput.join(''));
  const messages = withoutFormats(server + aboutInput.join(''));
  for (const [beginning, row] of [...Object.entries(reasons), ...Object.entries({ ...outcomes, ...cloudErrors })]) {
    const words = asInSource(beginning);
    const forms = [`"${words}`, `"%${words}`, ...stemsOf(words).map(stem => `"${stem}"`)];
    need(
      forms.some(form => messages.includes(form)),
      `failure "${beginning}": no source has these words`,
    );
    checkRow(`failure "${beginning}"`, [row].flat(), Array.isArray(row) ? 2 : 1, holesOf(beginning));
  }
  const [[errors]] = rowsOf('protocol/include/protocol/protocol.h', /enum rpc_error \{(.*?)\};/gs);
  for (const [name, number] of all(errors, /RPC_(?!OK)(\w+) = (\d+)/g)) {
    checkRow(`error ${name}`, kinds[number], 1, []);
  }
}

checkProblems();
checkTerms();
checkExamples();
checkRefusals();
checkOutcomes();
for (const fault of new Set(faults)) {
  console.error(`check_codes: ${fault}`);
}
process.exit(faults.length > 0 ? 1 : 0);
