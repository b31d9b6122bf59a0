/**
 * Turns YAML into plain values. The library's own conversion takes time that grows with the square of the keys and of the
 * aliases, and limits how often an anchor is used instead of how much that adds.
 */
import {
  type Alias,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  parseAllDocuments,
  type Scalar,
  type YAMLMap,
} from 'yaml';
import { maxDepth, shortened } from '../../contracts/api/requests/limits.ts';
import { CliError } from '../system/errors.ts';

/** Characters that all aliases of a file may stand for. */
const maxRepeated = 10_000_000;
/** Even an empty value takes this much in a file. */
const charactersPerValue = 4;

/** The value of each document in the text. @throws CliError that names the file and the line */
export function yamlValues(file: string, text: string): unknown[] {
  const lineCounter = new LineCounter();
  const options = { lineCounter, prettyErrors: false, uniqueKeys: false, resolveKnownTags: false };
  const converter = new Converter(
    (node) => `${file}, line ${lineCounter.linePos(node.range?.[0] ?? 0).line}`,
  );
  return [...parseAllDocuments(text, options)].map(({ errors: [error], contents }) => {
    if (error === undefined) return converter.document(contents);
    const { line, col } = lineCounter.linePos(error.pos[0]);
    throw new CliError(
      `${file} is not valid YAML or JSON: ${shortened(error.message, 200)} at line ${line}, column ${col}.${likelyCause(text)}`,
    );
  });
}

/** What a copy from a web page or a chat leaves in a file. */
function likelyCause(text: string): string {
  if (/^```/m.test(text)) return ' Remove the lines that begin with ```.';
  return text.includes('\u00a0') ? ' The file has non-breaking spaces: replace them with ordinary ones.' : '';
}

interface Nesting {
  readonly depth: number;
  /** The outermost alias that has led here. */
  readonly alias?: Alias;
  /** Without quotes, YAML would read `version: 3.10` and labels such as `cost-center: 0042` as numbers. */
  readonly asWritten?: boolean;
  /** The keys are names that the user has chosen, so a tenant or a label named `labels` is no field. */
  readonly hasOwnNames?: boolean;
}

/** `null` and `~` stay null, so that validation reports them. An empty value is an empty string. */
const scalarValue = ({ value, source }: Scalar, { asWritten }: Nesting): unknown =>
  asWritten && (value !== null || source === '') ? source : value;

class Converter {
  readonly #lineOf: (node: Node) => string;
  readonly #anchors = new Map<string, Node>();
  /** An anchor's name may be used again later, so each alias keeps the node that it first stood for. */
  readonly #targets = new Map<Alias, Node>();
  /** The maps and lists around the current node. */
  readonly #open = new Set<Node>();
  #repeated = 0;

  constructor(lineOf: (node: Node) => string) {
    this.#lineOf = lineOf;
  }

  document(contents: unknown): unknown {
    this.#anchors.clear();
    return this.#value(contents, { depth: 0 });
  }

  #refuse(node: Node, why: string): never {
    throw new CliError(`${this.#lineOf(node)}: ${why}`);
  }

  #value(node: unknown, place: Nesting): unknown {
    if (isAlias(node)) return this.#value(this.#target(node), { ...place, alias: place.alias ?? node });
    if (!isScalar(node) && !isMap(node) && !isSeq(node)) return null;
    if (place.alias) this.#count(place.alias, isScalar(node) ? (node.source?.length ?? 0) : 0);
    else if (node.anchor) this.#anchors.set(node.anchor, node);
    if (isScalar(node)) return scalarValue(node, place);
    if (place.depth >= maxDepth)
      this.#refuse(node, `there are more than ${maxDepth} levels of maps and lists.`);
    const inside = { ...place, depth: place.depth + 1 };
    this.#open.add(node);
    const value = isMap(node) ? this.#map(node, inside) : node.items.map((item) => this.#value(item, inside));
    this.#open.delete(node);
    return value;
  }

  #target(alias: Alias): Node {
    const target = this.#targets.get(alias) ?? this.#anchors.get(alias.source);
    const name = shortened(alias.source, 64);
    if (target === undefined) this.#refuse(alias, `*${name} has no anchor &${name} before it.`);
    if (this.#open.has(target)) this.#refuse(alias, `the anchor &${name} contains itself.`);
    this.#targets.set(alias, target);
    return target;
  }

  #count(alias: Alias, characters: number): void {
    this.#repeated += characters + charactersPerValue;
    if (this.#repeated > maxRepeated)
      this.#refuse(alias, `the aliases stand for more than the limit of ${maxRepeated / 1e6} MB.`);
  }

  /** A map's own keys take precedence over merged ones, and earlier merged ones over later ones (yaml.org/type/merge.html). */
  #map(map: YAMLMap, place: Nesting): object {
    const own = new Map<string, unknown>();
    const merged: [string, unknown][][] = [];
    for (const { key, value } of map.items) {
      const name = this.#value(key, { ...place, asWritten: true });
      const at = (key as Node | null) ?? map;
      if (typeof name !== 'string') this.#refuse(at, 'a key must be text.');
      if (own.has(name))
        this.#refuse(at, `duplicate key ${shortened(name, 64)}. Keys must be unique; remove one.`);
      if (name === '<<') merged.push(this.#merged(at, value, place));
      else own.set(name, this.#field(name, value, place));
    }
    for (const [name, value] of merged.flat()) if (!own.has(name)) own.set(name, value);
    return Object.fromEntries(own);
  }

  #field(key: string, node: unknown, place: Nesting): unknown {
    const name = place.hasOwnNames ? '' : key;
    const value = this.#value(node, {
      ...place,
      asWritten: place.asWritten || ['version', 'labels'].includes(name),
      hasOwnNames: ['tenants', 'users', 'labels'].includes(name),
    });
    // An empty `labels:` removes all labels.
    return name === 'labels' && value === '' ? null : value;
  }

  #merged(key: Node, value: unknown, place: Nesting): [string, unknown][] {
    return [this.#value(value, place)]
      .flat()
      .flatMap((source) =>
        typeof source === 'object' && source !== null && !Array.isArray(source)
          ? Object.entries(source)
          : this.#refuse(key, '<< takes a map or a list of maps.'),
      );
  }
}
