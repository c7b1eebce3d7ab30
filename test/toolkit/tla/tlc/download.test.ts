import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer as createHttpServer, type RequestListener } from 'node:http';
import { createServer, type AddressInfo, type Server } from 'node:net';
import { inspect } from 'node:util';
import { describe, expect, it, onTestFinished } from 'vitest';
import { download } from '../../../../conformance/tla/tlc/download.ts';

const hashOf = (body: Buffer | string): string => createHash('sha256').update(body).digest('hex');

/** Returns the host and port. */
async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const serve = (listener: RequestListener): Promise<string> => listen(createHttpServer(listener));

// Whether the connection ends while the reader is paused depends on the size.
it.each([1, 2, 3, 5, 16, 67])(
  'downloads %i blocks from a server that closes the connection at once',
  async (blocks) => {
    const body = Buffer.alloc(blocks * 65_536);
    const head = Buffer.from(`HTTP/1.0 200 OK\r\nContent-Length: ${body.length}\r\n\r\n`);
    const server = createServer((socket) =>
      socket.once('data', () => socket.end(Buffer.concat([head, body]))),
    );
    const url = `http://${await listen(server)}/`;
    expect((await download({ url, sha256: hashOf(body) })).length).toBe(body.length);
  },
);

it('downloads from a mirror whose URL ends with a slash', async () => {
  const mirror = await serve(({ url }, response) => {
    if (url === '/v1/a.jar') response.writeHead(302, { location: '/b' }).end();
    else response.end(url);
  });
  const file = await download({ url: `http://${mirror}//v1/a.jar`, sha256: hashOf('/b') });
  expect(String(file)).toBe('/b');
});

describe('the login of a mirror', () => {
  it('follows a redirect within the mirror, but not one to another server', async () => {
    const logins: (string | undefined)[] = [];
    const storage = await serve(({ headers }, response) => {
      logins.push(headers.authorization);
      response.end('jar');
    });
    const mirror = await serve(({ headers, url }, response) => {
      logins.push(headers.authorization);
      response.writeHead(302, { location: url === '/a' ? '/b' : `http://${storage}/` }).end();
    });
    await download({ url: `http://me:a%2Fb%@${mirror}/a`, sha256: hashOf('jar') });
    const login = `Basic ${btoa('me:a/b%')}`;
    expect(logins).toEqual([login, login, undefined]);
  });

  it.each([
    'http://me:secret@HOST/refused',
    'http://me:secret@HOST/wrong-hash',
    'http://me:secret@HOST/reset',
    'http://secret@HOST/refused',
    'http://me:a@secret@HOST/refused',
    'http://me:secret/#?@HOST/',
    'me:secret@HOST/',
  ])('is in no error or cause for %s', async (pattern) => {
    const mirror = await serve(({ url }, response) => {
      if (url === '/reset') response.destroy();
      else response.writeHead(url === '/refused' ? 401 : 200).end();
    });
    const attempt = download({ url: pattern.replace('HOST', mirror), sha256: '' });
    const printed = inspect(await attempt.catch((error: unknown) => error), { depth: null });
    expect(printed).toContain(mirror);
    expect(printed).not.toContain('secret');
  });
});
