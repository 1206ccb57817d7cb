/*
 * Reads and checks the schema files of one library. README.md describes their lines.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';

/**
 * @typedef {object} Place Where something is defined, and what its comment says.
 * @property {string} subject The file's name without its ending.
 * @property {number} line
 * @property {string} meaning
 *
 * @typedef {object} Shape What a field holds.
 * @property {'U64' | 'BOOL' | 'TEXT' | 'BYTES' | 'MESSAGE' | 'LIST' | 'TEXTS'} kind As in base/codec.h.
 * @property {string} limit An expression of C.
 * @property {string} [meaning] What the field means unless it has a comment of its own.
 * @property {string} [level]
 * @property {Message} [of]
 * @property {Words} [words]
 * @property {boolean} [mayBeNone]
 *
 * @typedef {Place & {member: string, name: string, tag: number, isOptional: boolean, type: string}} Field
 * @typedef {Place & {name: string, struct: string, wireName: string, fields: Field[], header?: string}} Message
 * @typedef {Place & {name: string, words: string[]}} Words
 * @typedef {Place & {name: string, value: string}} Constant
 * @typedef {Place & {name: string, type: string, words?: Words}} Type
 *
 * @typedef {object} Schema
 * @property {string[]} subjects
 * @property {Constant[]} constants
 * @property {Map<string, Message>} messages
 * @property {Map<string, Type>} types
 * @property {Set<string>} faults
 */

const FIELDS_MAX = 64; /* CODEC_FIELDS_MAX */
const TAG_MAX = 255;
const MESSAGE = /^(?: as (\w+))?(?: of (\w+))?$/;
const FIELD = /^ +(\d+|-) (\w+)(\?)? +(.+?)(?: as (\w+))?$/;
const SHAPE = /^(\w+)(?:\((.+)\))?( or none)?(?: since (\w+))?$/;
const BUILT_IN = ['number', 'flag', 'text', 'bytes', 'list'];

/** @type {(schema: Schema, isMet: unknown, place: Place, fault: string) => void} */
function need(schema, isMet, place, fault) {
  if (!isMet) {
    schema.faults.add(`${place.subject}.schema:${place.line}: ${fault}`);
  }
}

/** @type {(schema: Schema, place: Place, name: string) => void} */
function needNewName(schema, place, name) {
  const isTaken = schema.messages.has(name) || schema.types.has(name) || BUILT_IN.includes(name);
  need(schema, !isTaken, place, `${name} is defined twice`);
}

/** @type {(schema: Schema, place: Place, name: string, more: Partial<Message>) => Message} */
function addMessage(schema, place, name, more) {
  const message = { ...place, name, struct: name, wireName: name, fields: [], ...more };
  needNewName(schema, place, name);
  schema.messages.set(name, message);
  return message;
}

/** @type {(text: string) => string[]} */
const splitWords = text => [...text.matchAll(/"([^"]+)"|\S+/g)].map(([bare, quoted]) => quoted ?? bare);

/**
 * Reads a line that begins in the first column. Returns the definition that indented lines continue, if any.
 * @type {(schema: Schema, place: Place, text: string) => Message | Words | undefined}
 */
function readDefinition(schema, place, text) {
  const [, keyword, name = '', rest = ''] = /^(\w+) (\w+)(.*)$/.exec(text) ?? [];
  const [isMessage, wireName = name.replace(/^rpc_/, ''), struct = name] = MESSAGE.exec(rest) ?? [];
  const [, header] = /^ from "(.+)"$/.exec(rest) ?? [];
  const [, limit, value] = /^(?:\((.+)\))? = (.+)$/.exec(rest) ?? [];
  if (keyword === 'message' && isMessage !== undefined) {
    return addMessage(schema, place, name, { wireName, struct });
  }
  if (keyword === 'words' && limit && value) {
    const words = { ...place, name, words: splitWords(value) };
    needNewName(schema, place, name);
    schema.types.set(name, { ...place, name, type: `text(${limit})`, words });
    return words;
  }
  if (keyword === 'message' && header) {
    addMessage(schema, place, name, { header });
  } else if (keyword === 'type' && !limit && value) {
    needNewName(schema, place, name);
    schema.types.set(name, { ...place, name, type: value });
  } else if (keyword === 'const' && !limit && value) {
    schema.constants.push({ ...place, name, value });
  } else {
    need(schema, false, place, 'this line cannot be read');
  }
  return undefined;
}

/** @type {(schema: Schema, place: Place, text: string, message: Message) => void} */
function readField(schema, place, text, message) {
  const [, tag, member, optional, type = '', name] = FIELD.exec(text) ?? [];
  need(schema, member, place, 'this field cannot be read');
  need(schema, tag === '-' || (Number(tag) >= 1 && Number(tag) <= TAG_MAX), place, `a tag is from 1 to ${TAG_MAX}`);
  if (member) {
    const number = tag === '-' ? 0 : Number(tag);
    message.fields.push({ ...place, member, name: name ?? member, tag: number, isOptional: Boolean(optional), type });
  }
}

/** @type {(schema: Schema, subject: string, source: string) => void} */
function readSubject(schema, subject, source) {
  /** @type {string[]} */
  let comments = [];
  /** @type {Message | Words | undefined} */
  let open;
  for (const [index, line] of source.split('\n').entries()) {
    const [, text = '', comment] = /^(.*?)\s*(?:(?<!\S)#(?: |$)(.*))?$/.exec(line) ?? [];
    if (!text) {
      comments = comment === undefined ? [] : [...comments, comment];
      continue;
    }
    const meaning = [...comments, comment ?? ''].join(' ').replaceAll(/\s+/g, ' ').trim();
    const place = { subject, line: index + 1, meaning };
    comments = [];
    if (!text.startsWith(' ')) {
      open = readDefinition(schema, place, text);
    } else if (open && 'fields' in open) {
      readField(schema, place, text, open);
    } else {
      need(schema, open, place, 'this line belongs to no message');
      open?.words.push(...splitWords(text));
    }
  }
}

/** @type {(schema: Schema, place: Place, argument: string, outer: string[]) => Shape} */
function listShape(schema, place, argument, outer) {
  const [, name = '', limit = ''] = /^(\w+), (.+)$/.exec(argument) ?? [];
  need(schema, limit, place, 'a list needs the type of its items and their largest number');
  if (name === 'text' || !limit) {
    return { kind: 'TEXTS', limit };
  }
  const { kind, of, words, meaning } = shapeOf(schema, place, name, outer);
  need(schema, kind === 'MESSAGE' || words, place, 'a list holds messages, words or text');
  return { kind: of ? 'LIST' : 'TEXTS', limit, of, words, meaning };
}

/** @type {(schema: Schema, place: Place, name: string, argument: string | undefined, outer: string[]) => Shape} */
function plainShape(schema, place, name, argument, outer) {
  if (name === 'number') {
    return { kind: 'U64', limit: argument ?? 'UINT64_MAX' };
  }
  if (name === 'list') {
    return listShape(schema, place, argument ?? '', outer);
  }
  if (name === 'text' || name === 'bytes') {
    need(schema, argument, place, `${name} needs its largest size`);
    return { kind: name === 'text' ? 'TEXT' : 'BYTES', limit: argument ?? '' };
  }
  need(schema, !argument, place, `${name} has its own limit`);
  const type = schema.types.get(name);
  if (type && !outer.includes(name)) {
    const shape = shapeOf(schema, type, type.type, [...outer, name]);
    return { ...shape, meaning: type.meaning || shape.meaning, words: type.words ?? shape.words };
  }
  const of = schema.messages.get(name);
  need(schema, of || name === 'flag', place, `there is no type ${name}`);
  return of ? { kind: 'MESSAGE', limit: '0', of, meaning: of.meaning } : { kind: 'BOOL', limit: '1' };
}

/**
 * What a type such as `list(rpc_member, 100)` stands for. `outer` has the named types that led to it.
 * @type {(schema: Schema, place: Place, type: string, outer?: string[]) => Shape}
 */
export function shapeOf(schema, place, type, outer = []) {
  const [, name = type, argument, none, level] = SHAPE.exec(type) ?? [];
  const shape = plainShape(schema, place, name, argument, outer);
  const hasNone = (shape.kind === 'TEXT' && shape.words) || (shape.kind === 'U64' && shape.limit === 'UINT64_MAX');
  need(schema, !none || hasNone, place, 'only a word or a number without a limit can be none');
  return { ...shape, level: level ?? shape.level, mayBeNone: Boolean(none) || shape.mayBeNone };
}

/** @type {(schema: Schema, message: Message, isPublic: boolean) => void} */
function checkMessage(schema, message, isPublic) {
  const encoded = message.fields.filter(field => field.tag > 0);
  need(schema, encoded.length > 0 && encoded.length <= FIELDS_MAX, message, `a message has 1 to ${FIELDS_MAX} fields`);
  for (const field of message.fields) {
    const shape = shapeOf(schema, field, field.type);
    const twin = encoded.find(other => other.tag === field.tag || other.name === field.name);
    need(schema, !twin || twin === field, field, `${twin?.member} has this tag or name already`);
    const member = schema.messages.get(message.struct)?.fields.find(other => other.member === field.member);
    const { kind, of } = member ? shapeOf(schema, member, member.type) : {};
    need(schema, kind === shape.kind && of === shape.of, field, `${message.struct} has no such member`);
    field.meaning ||= member?.meaning ?? '';
    need(schema, !shape.level || field.isOptional, field, 'a field that a feature level adds must be optional');
    need(schema, !isPublic || field.meaning || shape.meaning, field, `say what ${field.member} means`);
  }
}

/**
 * With `isPublic`, users read the comments in the reference, so every field needs one.
 * @type {(folder: string, isPublic: boolean) => Schema}
 */
export function readSchema(folder, isPublic) {
  const files = readdirSync(folder).filter(name => name.endsWith('.schema'));
  const subjects = files.map(name => basename(name, '.schema')).sort();
  /** @type {Schema} */
  const schema = { subjects, constants: [], messages: new Map(), types: new Map(), faults: new Set() };
  const base = { subject: '', line: 0, meaning: '' };
  addMessage(schema, base, 'coded', { header: 'base/coded.h' });
  addMessage(schema, base, 'coded_value', { header: 'base/coded.h' });
  addMessage(schema, base, 'coded_field', { header: 'base/coded_field.h', struct: 'coded' });
  const meaning = 'The code and values of the text whose name this field repeats. Empty if that text has no code.';
  schema.types.set('code', { ...base, name: 'code', type: 'coded_field since CODED_FIELD_LEVEL', meaning });
  for (const subject of subjects) {
    readSubject(schema, subject, readFileSync(join(folder, `${subject}.schema`), 'utf8'));
  }
  for (const type of schema.types.values()) {
    shapeOf(schema, type, type.type, [type.name]);
  }
  for (const message of schema.messages.values()) {
    if (!message.header) {
      checkMessage(schema, message, isPublic);
    }
  }
  return schema;
}
