/**
 * Reads the settings in a .launch file, in which the TLA+ Toolbox saves a model:
 *
 *     <launchConfiguration type="org.lamport.tla.toolbox.tool.tlc.modelCheck">
 *       <stringAttribute key="modelBehaviorSpec" value="Spec"/>
 *       <listAttribute key="modelCorrectnessInvariants"><listEntry value="1TypeOK"/></listAttribute>
 *     </launchConfiguration>
 *
 * Invariant: a document type is rejected, so the XML includes no file and defines no entity.
 */
import { relative } from 'node:path';
import { UsageError } from '../../../../base/errors/usageError.ts';
import { shorten } from '../../../../base/text/shorten.ts';
import { readText } from '../../../../base/io/utf8.ts';
import { parseXmlWithAttributes, XmlError, type XmlElement } from '../../../../tla/spec/xml.ts';

const modelType = 'org.lamport.tla.toolbox.tool.tlc.modelCheck';
const repairAdvice = 'Save the model again in the Toolbox, or correct the file.';

export class LaunchFile {
  /** The path for messages. */
  readonly name: string;
  readonly #elementsByKey = new Map<string, XmlElement>();

  constructor(path: string, text = readText(path)) {
    this.name = relative('', path);
    for (const element of this.#parse(text).children) {
      const key = element.attributes?.get('key');
      if (key === undefined) throw this.error(`<${shorten(element.name, 40)}> has no key`);
      if (this.#elementsByKey.has(key)) throw this.error(`${shorten(key, 80)} is given twice`);
      this.#elementsByKey.set(key, element);
    }
  }

  #parse(text: string): XmlElement {
    try {
      const root = parseXmlWithAttributes(text);
      if (root.name === 'launchConfiguration' && root.attributes?.get('type') === modelType)
        return root;
    } catch (error) {
      if (!(error instanceof XmlError)) throw error;
      throw this.error(`its XML cannot be read: ${shorten(error.message, 200)}`);
    }
    throw this.error(
      'this is not a model of the TLA+ Toolbox',
      'Give a file such as Spec.toolbox/Spec___Model_1.launch, or a cfg.',
    );
  }

  error(problem: string, next = repairAdvice): UsageError {
    return new UsageError('launch-file', `${this.name}: ${problem}`, next);
  }

  get keys(): string[] {
    return [...this.#elementsByKey.keys()];
  }

  /** The values of all settings, in one text. */
  get allText(): string {
    return [...this.#elementsByKey.values()]
      .flatMap((element) => [element, ...element.children])
      .map(({ attributes }) => attributes?.get('value') ?? '')
      .join('\n');
  }

  /** Whether the setting has neither a value nor entries, whatever its type. */
  isBlank(key: string): boolean {
    const element = this.#elementsByKey.get(key);
    const value = element?.attributes?.get('value') ?? '';
    return `${value}${element?.text ?? ''}`.trim() === '' && !element?.children.length;
  }

  #valueOf(element: XmlElement, key: string): string {
    const value = element.attributes?.get('value');
    if (value === undefined || element.children.length > 0 || element.text.trim() !== '')
      throw this.error(`${key} must have a single value`);
    return value.replaceAll(/\r\n?/g, '\n');
  }

  /** Empty if the setting is absent or blank. The first line keeps its indent, for its bullets. */
  text(key: string): string {
    const element = this.#elementsByKey.get(key);
    return element === undefined ? '' : this.#valueOf(element, key).trimEnd();
  }

  /** Undefined if the setting is absent. */
  boolean(key: string): boolean | undefined {
    if (!this.#elementsByKey.has(key)) return undefined;
    const text = this.text(key);
    if (text !== 'true' && text !== 'false') throw this.error(`${key} must be true or false`);
    return text === 'true';
  }

  list(key: string): string[] {
    const element = this.#elementsByKey.get(key);
    if (element === undefined || this.isBlank(key)) return [];
    const { children } = element;
    if (children.length === 0 || children.some(({ name }) => name !== 'listEntry'))
      throw this.error(`${key} must be a list`);
    return children.map((entry) => this.#valueOf(entry, `an entry of ${key}`));
  }
}
