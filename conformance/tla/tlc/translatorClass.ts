/**
 * The main class that runs the PlusCal translator, and prints its mapping from the translation to the
 * algorithm. The translator exits when it is done, so a shutdown hook prints it. Both the class
 * `trans` and the field `mapping` are hidden, and have been the same in every version since 2011.
 *
 *     public class BisimTranslator extends Thread {
 *       public void run() {
 *         Field mapping = TLAtoPCalMapping.class.getDeclaredField("mapping");
 *         mapping.setAccessible(true);
 *         MappingObject.printMapping((MappingObject[][]) mapping.get(PcalParams.tlaPcalMapping));
 *       }
 *       public static void main(String[] args) {
 *         Runtime.getRuntime().addShutdownHook(new BisimTranslator());
 *         Method main = Class.forName("pcal.trans").getMethod("main", String[].class);
 *         main.setAccessible(true);
 *         main.invoke(null, (Object) args);
 *       }
 *     }
 */
import { accessFlags, ClassFile, mainType, opcodes, type Bytes } from './classFile.ts';

export const translatorClass = 'BisimTranslator';

const classVersion = 49;
const [thread, runtime, classClass] = ['java/lang/Thread', 'java/lang/Runtime', 'java/lang/Class'];
const [field, method] = ['java/lang/reflect/Field', 'java/lang/reflect/Method'];
const [object, string] = ['java/lang/Object', 'java/lang/String'];
const [mappingClass, rows] = ['pcal/TLAtoPCalMapping', '[[Lpcal/MappingObject;'];

export function translatorClassFile(): Buffer {
  const file = new ClassFile(translatorClass, thread);
  const call = (owner: string, name: string, type: string): Bytes =>
    file.withMember(opcodes.invokevirtual, owner, name, type);
  const callStatic = (owner: string, name: string, type: string): Bytes =>
    file.withMember(opcodes.invokestatic, owner, name, type);
  const makeAccessible = (owner: string): Bytes => [
    opcodes.dup,
    opcodes.iconst1,
    ...call(owner, 'setAccessible', '(Z)V'),
  ];
  const arrayOf = (type: string, element: Bytes): Bytes => [
    opcodes.iconst1,
    ...file.withClass(opcodes.anewarray, type),
    opcodes.dup,
    opcodes.iconst0,
    ...element,
    opcodes.aastore,
  ];
  file.addMethod(accessFlags.public, '<init>', '()V', [
    opcodes.aload0,
    ...file.withMember(opcodes.invokespecial, thread, '<init>'),
    opcodes.return,
  ]);
  file.addMethod(accessFlags.public, 'run', '()V', [
    ...file.withClass(opcodes.ldcW, mappingClass),
    ...file.string('mapping'),
    ...call(classClass, 'getDeclaredField', `(L${string};)L${field};`),
    ...makeAccessible(field),
    ...file.withMember(opcodes.getstatic, 'pcal/PcalParams', 'tlaPcalMapping', `L${mappingClass};`),
    ...call(field, 'get', `(L${object};)L${object};`),
    ...file.withClass(opcodes.checkcast, rows),
    ...callStatic('pcal/MappingObject', 'printMapping', `(${rows})V`),
    opcodes.return,
  ]);
  file.addMethod(accessFlags.public | accessFlags.static, 'main', mainType, [
    ...callStatic(runtime, 'getRuntime', `()L${runtime};`),
    ...file.newInstance(translatorClass),
    ...call(runtime, 'addShutdownHook', `(L${thread};)V`),
    ...file.string('pcal.trans'),
    ...callStatic(classClass, 'forName', `(L${string};)L${classClass};`),
    ...file.string('main'),
    ...arrayOf(classClass, file.withClass(opcodes.ldcW, `[L${string};`)),
    ...call(classClass, 'getMethod', `(L${string};[L${classClass};)L${method};`),
    ...makeAccessible(method),
    opcodes.aconstNull,
    ...arrayOf(object, [opcodes.aload0]),
    ...call(method, 'invoke', `(L${object};[L${object};)L${object};`),
    opcodes.return,
  ]);
  return file.toBuffer(classVersion);
}
