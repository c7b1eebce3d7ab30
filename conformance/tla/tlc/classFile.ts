/**
 * Assembles a Java class file (JVM specification, chapter 4). The toolkit needs a few small classes
 * of its own, and a JRE has no compiler.
 */

export type Bytes = readonly number[];

/** Big-endian integers of two and four bytes, named as in the JVM specification. */
export const u2 = (...values: number[]): Bytes =>
  values.flatMap((value) => [(value >> 8) & 0xff, value & 0xff]);
export const u4 = (value: number): Bytes => u2(value >>> 16, value & 0xffff);

export const accessFlags = { public: 0x01, static: 0x08, super: 0x20 };
export const mainType = '([Ljava/lang/String;)V';

export const opcodes = {
  aconstNull: 0x01,
  iconst0: 0x03,
  iconst1: 0x04,
  bipush: 0x10,
  sipush: 0x11,
  ldcW: 0x13,
  iload: 0x15,
  aload: 0x19,
  aload0: 0x2a,
  aaload: 0x32,
  istore: 0x36,
  astore: 0x3a,
  aastore: 0x53,
  pop: 0x57,
  dup: 0x59,
  i2l: 0x85,
  ifeq: 0x99,
  goto: 0xa7,
  areturn: 0xb0,
  return: 0xb1,
  getstatic: 0xb2,
  putstatic: 0xb3,
  invokevirtual: 0xb6,
  invokespecial: 0xb7,
  invokestatic: 0xb8,
  new: 0xbb,
  anewarray: 0xbd,
  athrow: 0xbf,
  checkcast: 0xc0,
  monitorenter: 0xc2,
  monitorexit: 0xc3,
};

const constantTags = { utf8: 1, class: 7, string: 8, field: 9, method: 10, nameAndType: 12 };
/** The maximum stack depth and number of locals, which suffice for every method of the toolkit. */
const frameLimits = { stack: 6, locals: 8 };

/** Catches exceptions of a class between two offsets of the code, and continues at a third. */
export interface Handler {
  readonly start: number;
  readonly end: number;
  readonly target: number;
  readonly catches: string;
}

/** Class names have slashes, as in `java/lang/String`. All names and strings must be ASCII. */
export class ClassFile {
  readonly #constants: Bytes[] = [];
  readonly #fields: Bytes[] = [];
  readonly #methods: Bytes[] = [];

  constructor(
    readonly name: string,
    readonly superclass: string,
    readonly interfaces: readonly string[] = [],
  ) {}

  /** `push` returns the new length, and the pool is numbered from 1. */
  #constant(tag: number, content: Bytes): number {
    return this.#constants.push([tag, ...content]);
  }

  #utf8(value: string): number {
    return this.#constant(constantTags.utf8, [...u2(value.length), ...Buffer.from(value)]);
  }

  #class(name: string): number {
    return this.#constant(constantTags.class, u2(this.#utf8(name)));
  }

  /** An instruction whose operand is a class. */
  withClass(opcode: number, name: string): Bytes {
    return [opcode, ...u2(this.#class(name))];
  }

  /** An instruction whose operand is a method or, if the type has no parameters, a field. */
  withMember(opcode: number, owner: string, name: string, type = '()V'): Bytes {
    const tag = type.startsWith('(') ? constantTags.method : constantTags.field;
    const member = this.#constant(constantTags.nameAndType, u2(this.#utf8(name), this.#utf8(type)));
    return [opcode, ...u2(this.#constant(tag, u2(this.#class(owner), member)))];
  }

  string(value: string): Bytes {
    return [opcodes.ldcW, ...u2(this.#constant(constantTags.string, u2(this.#utf8(value))))];
  }

  /** `new name(…)`, where `args` pushes the arguments of the constructor with this type. */
  newInstance(name: string, type = '()V', args: Bytes = []): Bytes {
    return [
      ...this.withClass(opcodes.new, name),
      opcodes.dup,
      ...args,
      ...this.withMember(opcodes.invokespecial, name, '<init>', type),
    ];
  }

  addField(flags: number, name: string, type: string): void {
    this.#fields.push(u2(flags, this.#utf8(name), this.#utf8(type), 0));
  }

  addMethod(
    flags: number,
    name: string,
    type: string,
    code: Bytes,
    handlers: readonly Handler[] = [],
  ): void {
    // The trailing zero counts attributes.
    const body = [
      ...u2(frameLimits.stack, frameLimits.locals),
      ...u4(code.length),
      ...code,
      ...u2(handlers.length),
      ...handlers.flatMap((each) =>
        u2(each.start, each.end, each.target, this.#class(each.catches)),
      ),
      ...u2(0),
    ];
    this.#methods.push([
      ...u2(flags, this.#utf8(name), this.#utf8(type), 1, this.#utf8('Code')),
      ...u4(body.length),
      ...body,
    ]);
  }

  /** No stack maps are written, so a class with branches or handlers needs a version below 50. */
  toBuffer(version: number): Buffer {
    const flags = accessFlags.public | accessFlags.super;
    const interfaces = this.interfaces.map((name) => this.#class(name));
    const header = u2(
      flags,
      this.#class(this.name),
      this.#class(this.superclass),
      interfaces.length,
      ...interfaces,
    );
    // The last zero counts attributes.
    return Buffer.from([
      ...u4(0xcafebabe),
      ...u2(0, version, this.#constants.length + 1),
      ...this.#constants.flat(),
      ...header,
      ...u2(this.#fields.length),
      ...this.#fields.flat(),
      ...u2(this.#methods.length),
      ...this.#methods.flat(),
      ...u2(0),
    ]);
  }
}
