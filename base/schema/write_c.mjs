/*
 * Writes the C of a library's schema files. It needs no package.
 *
 *   write_c.mjs LIBRARY FOLDER [--public]
 *
 * For LIBRARY/schema/SUBJECT.schema, FOLDER gets LIBRARY/schema/SUBJECT.h, and one LIBRARY_schema.c has all tables.
 * LIBRARY_schema_codecs lists those tables, and ends with NULL.
 * With --public, the tables also have the meaning of each field, for the reference.
 *
 * A header has no comments and is written only if it changes, so a better comment recompiles one file.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { readSchema, shapeOf } from './read.mjs';

/** @import { Field, Message, Shape, Words } from './read.mjs' */

const [source, folder, option] = process.argv.slice(2);
if (!source || !folder || (option && option !== '--public')) {
  console.error('usage: write_c.mjs LIBRARY FOLDER [--public]');
  process.exit(2);
}
const library = basename(resolve(source));
const isPublic = Boolean(option);
const schema = readSchema(join(source, 'schema'), isPublic);
const messages = [...schema.messages.values()];
const wordLists = [...schema.types.values()].flatMap(type => type.words ?? []);

/** @type {(field: Field) => Shape} */
const shapeOfField = field => shapeOf(schema, field, field.type);

/** @type {(subject: string) => string} */
const headerOf = subject => `${library}/schema/${subject}.h`;

/** @type {(list: Words, word: string) => string} */
const constantOf = (list, word) => `${list.name}_${word}`.toUpperCase().replaceAll(/\W/g, '_');

/* A question mark is escaped because two of them begin a trigraph. */
/** @type {(text: string) => string} */
const quoted = text => JSON.stringify(text).replaceAll('??', '?\\?');

/* ---- Headers ---- */

/** @type {(shape: Shape) => string} */
function typeInC({ kind, of }) {
  return {
    U64: 'uint64_t',
    BOOL: 'bool',
    TEXT: 'struct slice',
    BYTES: 'struct slice',
    MESSAGE: `struct ${of?.struct}`,
    LIST: `union list_of_${of?.struct}`,
    TEXTS: 'union codec_texts',
  }[kind];
}

/**
 * The other headers that define what a subject's fields hold, their words, and what its constants use.
 * @type {(subject: string) => string[]}
 */
function includesOf(subject) {
  const fields = messages.filter(message => message.subject === subject).flatMap(message => message.fields);
  const headers = fields.map(shapeOfField).flatMap(({ of, words }) => {
    const home = of ? schema.messages.get(of.struct) : words;
    return of?.header ?? (home ? headerOf(home.subject) : []);
  });
  const names = schema.constants.filter(one => one.subject === subject).flatMap(one => one.value.split(/\W+/));
  const used = schema.constants.filter(one => names.includes(one.name)).map(one => headerOf(one.subject));
  const all = new Set(['base/codec.h', 'base/units.h', ...headers, ...used]);
  return [...all].filter(header => header !== headerOf(subject)).sort();
}

/**
 * Headers cannot include each other, and a struct must stand above those that contain it.
 * @type {(subject: string, path: string[]) => void}
 */
function checkIncludes(subject, path) {
  if (path.includes(subject)) {
    schema.faults.add(`${subject}.schema: these subjects need each other: ${path.slice(path.indexOf(subject))}`);
    return;
  }
  const includes = includesOf(subject);
  for (const other of schema.subjects.filter(one => includes.includes(headerOf(one)))) {
    checkIncludes(other, [...path, subject]);
  }
}

/** @type {(message: Message) => string[]} */
function structInC({ name, struct, fields }) {
  const members = fields.map(field => `    ${typeInC(shapeOfField(field))} ${field.member};`);
  const definition = [`struct ${name} {`, ...members, '};', `CODEC_LIST_OF(list_of_${name}, struct ${name});`];
  return [...(struct === name ? definition : []), `extern const struct codec ${name}_codec;`];
}

/** @type {(subject: string) => string[]} */
const headerInC = subject => [
  '#pragma once',
  ...includesOf(subject).map(header => `#include "${header}"`),
  ...schema.constants.filter(one => one.subject === subject).map(({ name, value }) => `#define ${name} ${value}`),
  ...wordLists
    .filter(list => list.subject === subject)
    .flatMap(list => [
      ...list.words.map(word => `#define ${constantOf(list, word)} ${quoted(word)}`),
      `extern const struct codec_words ${list.name}_words;`,
    ]),
  ...messages.filter(message => message.subject === subject && !message.header).flatMap(structInC),
];

/* ---- Tables ---- */

/** @type {(message: Message, field: Field) => string} */
function rowInC(message, field) {
  const shape = shapeOfField(field);
  const columns = {
    tag: field.tag,
    level: shape.level,
    kind: `CODEC_${shape.kind}`,
    optional: field.isOptional,
    may_be_none: shape.mayBeNone,
    offset: `offsetof(struct ${message.struct}, ${field.member})`,
    limit: `(${shape.limit})`,
    of: shape.of && `&${shape.of.name}_codec`,
    name: quoted(field.name),
    words: shape.words && `&${shape.words.name}_words`,
    meaning: isPublic && quoted(field.meaning || (shape.meaning ?? '')),
  };
  const filled = Object.entries(columns).filter(([, value]) => value);
  return `    {${filled.map(([column, value]) => `.${column} = ${value}`).join(', ')}},`;
}

/** @type {(message: Message) => string[]} */
function tableInC(message) {
  const { name, struct, wireName } = message;
  const fields = message.fields.filter(field => field.tag > 0).sort((left, right) => left.tag - right.tag);
  const meaning = isPublic && message.meaning ? quoted(message.meaning) : 'NULL';
  return [
    `static const struct codec_field ${name}_fields[] = {`,
    ...fields.map(field => rowInC(message, field)),
    '};',
    `const struct codec ${name}_codec = {.name = "${wireName}", .size = sizeof(struct ${struct}),`,
    `    .fields = ${name}_fields, .field_count = ${fields.length}, .meaning = ${meaning}};`,
  ];
}

/** @type {(list: Words) => string[]} */
const wordsInC = ({ name, words }) => [
  `static const char *const ${name}_items[] = {${words.map(quoted).join(', ')}};`,
  `const struct codec_words ${name}_words = {"${name}", ${name}_items, ${words.length}};`,
];

/** @type {(all: Message[]) => string[]} */
const indexInC = all => [
  `extern const struct codec *const ${library}_schema_codecs[];`,
  `const struct codec *const ${library}_schema_codecs[] = {`,
  ...all.map(({ name }) => `    &${name}_codec,`),
  '    NULL};',
];

/* A limit may be any constant of the library's public headers. */
/** @type {(headers: string[]) => string[]} */
const tablesInC = headers => [
  ...[...headers.map(name => `${library}/${name}`), ...schema.subjects.map(headerOf)].map(one => `#include "${one}"`),
  ...wordLists.flatMap(wordsInC),
  ...messages.filter(message => !message.header).flatMap(tableInC),
  ...indexInC(messages.filter(message => !message.header)),
];

/** @type {(path: string, lines: string[]) => void} */
function write(path, lines) {
  const text = `/* Generated from ${library}/schema by base/schema/write_c.mjs; do not edit. */\n${lines.join('\n')}\n`;
  if (!existsSync(path) || readFileSync(path, 'utf8') !== text) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }
}

for (const subject of schema.subjects) {
  checkIncludes(subject, []);
}
if (schema.faults.size > 0) {
  console.error([...schema.faults].map(fault => `${library}/schema/${fault}`).join('\n'));
  process.exit(1);
}
for (const subject of schema.subjects) {
  write(join(folder, headerOf(subject)), headerInC(subject));
}
const headers = readdirSync(join(source, 'include', library)).filter(name => name.endsWith('.h'));
write(join(folder, `${library}_schema.c`), tablesInC(headers.sort()));
