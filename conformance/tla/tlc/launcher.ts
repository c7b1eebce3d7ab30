/**
 * The class that starts TLC without a listening socket. TLC's fingerprint set is an RMI object, so
 * even a local run listens on all interfaces, and neither TLC nor Java has a flag against that.
 *
 *     public class TLC extends RMISocketFactory {
 *       public static void main(String[] args) {
 *         RMISocketFactory.setSocketFactory(new TLC());
 *         tlc2.TLC.main(args);
 *       }
 *       public ServerSocket createServerSocket(int port) {
 *         ServerSocket socket = new ServerSocket(); // never bound
 *         socket.close();                           // ends RMI's accept loop
 *         return socket;
 *       }
 *       public Socket createSocket(String host, int port) { throw new IOException(); }
 *     }
 */
import { crc32 } from 'node:zlib';
import { accessFlags, ClassFile, mainType, opcodes, u2, u4, type Bytes } from './classFile.ts';

export const launcherClass = 'bisim.tlc2.TLC';

const internalClassName = launcherClass.replaceAll('.', '/');
const factoryClass = 'java/rmi/server/RMISocketFactory';
const serverSocketClass = 'java/net/ServerSocket';
/** Java 8. */
const classVersion = 52;

function classFile(): Buffer {
  const file = new ClassFile(internalClassName, factoryClass);
  file.addMethod(accessFlags.public, '<init>', '()V', [
    opcodes.aload0,
    ...file.withMember(opcodes.invokespecial, factoryClass, '<init>'),
    opcodes.return,
  ]);
  file.addMethod(accessFlags.public | accessFlags.static, 'main', mainType, [
    ...file.newInstance(internalClassName),
    ...file.withMember(
      opcodes.invokestatic,
      factoryClass,
      'setSocketFactory',
      `(L${factoryClass};)V`,
    ),
    opcodes.aload0,
    ...file.withMember(opcodes.invokestatic, 'tlc2/TLC', 'main', mainType),
    opcodes.return,
  ]);
  file.addMethod(accessFlags.public, 'createServerSocket', `(I)L${serverSocketClass};`, [
    ...file.newInstance(serverSocketClass),
    opcodes.dup,
    ...file.withMember(opcodes.invokevirtual, serverSocketClass, 'close'),
    opcodes.areturn,
  ]);
  file.addMethod(accessFlags.public, 'createSocket', '(Ljava/lang/String;I)Ljava/net/Socket;', [
    ...file.newInstance('java/io/IOException'),
    opcodes.athrow,
  ]);
  return file.toBuffer(classVersion);
}

const littleEndian16 = (...values: number[]): Bytes =>
  values.flatMap((value) => u2(value).toReversed());
const littleEndian32 = (...values: number[]): Bytes =>
  values.flatMap((value) => u4(value).toReversed());

/** An uncompressed zip file with the one class. Java cannot archive classes from a directory. */
export function launcherJar(): Buffer {
  const name = Buffer.from(`${internalClassName}.class`);
  const content = classFile();
  const zipVersion = 10;
  const entryFields = [
    ...littleEndian16(zipVersion, 0, 0, 0, 0),
    ...littleEndian32(crc32(content), content.length, content.length),
    ...littleEndian16(name.length, 0),
  ];
  const localFile = [...littleEndian32(0x04034b50), ...entryFields, ...name, ...content];
  const centralDirectory = [
    ...littleEndian32(0x02014b50),
    ...littleEndian16(zipVersion),
    ...entryFields,
    ...littleEndian16(0, 0, 0),
    ...littleEndian32(0, 0),
    ...name,
  ];
  const endRecord = [
    ...littleEndian32(0x06054b50),
    ...littleEndian16(0, 0, 1, 1),
    ...littleEndian32(centralDirectory.length, localFile.length),
    ...littleEndian16(0),
  ];
  return Buffer.from([...localFile, ...centralDirectory, ...endRecord]);
}
