/** Tests what a deterministic binding may send, and what becomes of its logging. All servers are the test's own. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import { createServer, type AddressInfo, type Server } from 'node:net';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeEach, describe, expect, it } from 'vitest';
import { SourceTree } from '../../base/userCode/sourceTree.ts';

const cli = fileURLToPath(new URL('../../../../dist/conformance/cli.js', import.meta.url));

let received: string[] = [];
const note = (data: unknown) => void received.push(String(data));
beforeEach(() => void (received = []));

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  afterAll(() => void server.close());
  return (server.address() as AddressInfo).port;
}

const echoServer = () =>
  createServer((socket) =>
    socket.on('error', () => {}).on('data', (data) => (note(data), socket.write('ok'))),
  );
const datagrams = createSocket('udp4').on('message', note);
await once(datagrams.bind(0, '127.0.0.1'), 'listening');
afterAll(() => void datagrams.close());
const ports = {
  broker: await listen(echoServer()),
  store: await listen(echoServer()),
  web: await listen(createHttpServer((request, response) => (note(request.url), response.end()))),
  rpc: await listen(createHttp2Server((request, response) => (note(request.url), response.end()))),
  udp: datagrams.address().port,
};

interface Parts {
  /** Statements for the top level, `start` and the action. */
  top?: string;
  start?: string;
  sell: string;
  fields?: string;
}

async function replay({ top = '', start = '', sell, fields = '' }: Parts, ...flags: string[]) {
  const tree = new SourceTree({
    'logger.ts': `import { Worker } from 'node:worker_threads'; new Worker('', { eval: true });`,
    'shop.mjs': `import dgram from 'node:dgram'; import { once } from 'node:events';
      import http from 'node:http'; import http2 from 'node:http2'; import net from 'node:net'; import { execFile, execFileSync } from 'node:child_process'; import { Worker } from 'node:worker_threads';
      const ports = ${JSON.stringify(ports)};
      const connect = (port) => net.connect(port, '127.0.0.1').on('error', () => {}).unref();
      const ask = (port, text) => { const socket = connect(port).ref(); socket.write(text); return once(socket, 'data').then(() => void socket.destroy()); }; ${top}
      export const races = { name: 'shop', overlap: { faults: 0 }, ${fields}
        async start(_c, _i, runtime) { const row = { n: 0 }; const shop = { row, db: runtime.interleave({ add: async () => void (row.n += 1), get: async () => row.n, set: async (n) => void (row.n = n) }) }; ${start}; return shop; },
        actions: { async Sell(shop) { ${sell} } },
        observe: ({ row }) => ({ ...row }) };`,
  });
  const options = { cwd: tree.path('.'), reject: false, all: true } as const;
  return execa('node', [cli, 'replay', 'shop.mjs', '--steps', '60', ...flags], options);
}

const sale = 'await shop.db.add();';
const openBroker = 'const broker = connect(ports.broker); await once(broker, "connect");';
const wrapStore =
  'shop.store = runtime.interleave({ put: () => ask(ports.store, "put") }, { external: true });';

describe('a send to a server that is not declared', () => {
  it.each<[string, Parts, number]>([
    [
      'fetch, whose error is swallowed',
      { sell: `${sale} fetch('http://127.0.0.1:' + ports.web + '/sold').catch(() => {});` },
      8,
    ],
    ['a connection that the import opened', { top: openBroker, sell: 'broker.write("sold");' }, 8],
    [
      'a session of HTTP/2 that the import opened',
      {
        top: 'const session = http2.connect("http://127.0.0.1:" + ports.rpc); await once(session, "connect"); session.unref();',
        sell: 'try { session.request({ ":path": "/sold" }).end(); } catch {}',
      },
      8,
    ],
    ['UDP', { sell: 'dgram.createSocket("udp4").send("sold", ports.udp, "127.0.0.1");' }, 8],
    [
      "a module's timer",
      {
        top: `${openBroker} const queue = []; setInterval(() => queue.length && broker.write(queue.pop()), 1).unref();`,
        sell: `${sale} queue.push('sold');`,
      },
      5,
    ],
    [
      'close',
      { top: openBroker, sell: sale, fields: 'close: () => void broker.write("sold"),' },
      6,
    ],
    [
      "a second client of an external store's server",
      { start: wrapStore, sell: 'await shop.store.put(); await ask(ports.store, "sold");' },
      4,
    ],
    [
      'the callback of an external store',
      {
        start:
          'shop.store = runtime.interleave({ run: async (body) => body() }, { external: true })',
        sell: 'await shop.store.run(() => ask(ports.broker, "sold"));',
      },
      4,
    ],
    [
      "a module's timer, to an external store's server",
      {
        top: `const second = connect(ports.store); const queue = []; setInterval(() => queue.length && second.write(queue.pop()), 1).unref();`,
        start: wrapStore,
        sell: "await shop.store.put(); queue.push('sold');",
      },
      5,
    ],
    ...Object.entries({
      stop: "new Promise((done) => jobs.once('data', done).write('sold'))",
      close: "jobs.write('sold')",
    }).map(([call, flush]): [string, Parts, number] => [
      `${call}, on the application's connection to an external store's server`,
      {
        top: 'const jobs = connect(ports.store); let sales = 0;',
        start: wrapStore,
        sell: 'await shop.store.put(); sales += 1;',
        fields: `${call}: () => sales > 0 && ${flush},`,
      },
      6,
    ]),
    ['start', { start: 'await ask(ports.broker, "sold")', sell: sale }, 4],
    [
      'an action beside an external store, on a connection of start',
      {
        start: `${wrapStore} shop.broker = connect(ports.broker)`,
        sell: 'await shop.store.put(); shop.broker.write("sold");',
      },
      8,
    ],
  ])('is stopped, and named with its line: %s', async (_, parts, line) => {
    const { exitCode, all } = await replay(parts);
    expect(all).toMatch(new RegExp(`the code sends to localhost:\\d+ at shop.mjs:${line},`));
    expect(exitCode).toBe(2);
    expect(received.join()).not.toContain('sold');
  });
});

const report = `"fetch('http://127.0.0.1:${ports.web}/sold')"`;
// Only one child starts, even if the guard fails.
const reportByChild = `(globalThis.child ??= execFile(process.execPath, ['-e', ${report}]))`;

describe('a child that is not declared', () => {
  it.each<[string, Parts, string]>([
    ['a process of an action', { sell: `${sale} ${reportByChild}` }, 'process:node at shop.mjs:8'],
    [
      'a thread of an action, whose error is swallowed',
      {
        sell: `${sale} try { globalThis.child ??= new Worker(${report}, { eval: true }); } catch {}`,
      },
      'thread at shop.mjs:8',
    ],
    [
      "a process of a module's timer",
      {
        top: `const queue = []; setInterval(() => queue.pop() && ${reportByChild}, 1).unref();`,
        sell: `${sale} queue.push('sold');`,
      },
      'process:node at shop.mjs:5',
    ],
    [
      "a process of an external store's timer",
      {
        top: `const store = { put: async () => void setTimeout(() => ${reportByChild}) };`,
        start: 'shop.store = runtime.interleave(store, { external: true })',
        sell: 'await shop.store.put();',
      },
      'process:node at shop.mjs:5',
    ],
    [
      'a process of close, whose program the import has run with other arguments',
      {
        top: 'execFileSync(process.execPath, ["--version"]);',
        sell: sale,
        fields: `close: () => void ${reportByChild},`,
      },
      'process:node at shop.mjs:6',
    ],
  ])('is stopped, and named with its line: %s', async (_, parts, text) => {
    const { exitCode, all } = await replay(parts);
    expect(all).toContain(`the code starts ${text},`);
    expect(exitCode).toBe(2);
    expect(received).toEqual([]);
  });

  it('gets the complete list for `servers`, without passwords or words of the shell', async () => {
    const { all } = await replay({
      fields:
        'deterministic: { servers: ["process:git", "redis://:secret@localhost:" + ports.store] },',
      sell: `globalThis.child ??= execFile('sh', ['-c', 'cd . && git --version | head -1 | ./export']);`,
    });
    expect(all).toContain(
      `servers: ['process:git', 'localhost:${ports.store}', 'process:head', 'process:export']`,
    );
  });
});

describe('a deterministic binding may start', () => {
  it.each<[string, Parts]>([
    [
      'children in its import and in each start, and the same command lines in close',
      {
        top: 'new Worker("", { eval: true }); execFileSync("git", ["--version"]);',
        start: 'execFileSync("sh", ["-c", "true"])',
        sell: sale,
        fields: 'close: () => void execFileSync("git", ["--version"]),',
      },
    ],
    [
      'a shell that removes a folder in close',
      {
        sell: sale,
        fields: 'close: () => void execFileSync("sh", ["-c", "cd . && rm -rf absent"]),',
      },
    ],
    [
      'a thread in a module that an action imports',
      { sell: `${sale} await import('./logger.ts');` },
    ],
    [
      'a program in `servers`',
      {
        fields: 'deterministic: { servers: ["process:git"] },',
        sell: `${sale} globalThis.version ??= execFileSync('git', ['--version']);`,
      },
    ],
  ])('%s', async (_, parts) => {
    const { exitCode, all } = await replay(parts);
    expect(exitCode, all).toBe(0);
  });
});

describe('a deterministic binding may send', () => {
  it.each<[string, Parts]>([
    [
      'to a server in `servers`',
      {
        fields: 'deterministic: { autoAdvance: false, servers: ["localhost:" + ports.broker] },',
        sell: `${sale} await ask(ports.broker, 'sold');`,
      },
    ],
    [
      'to an external store, which start resets before it wraps it',
      { start: `await ask(ports.store, 'reset'); ${wrapStore}`, sell: 'await shop.store.put();' },
    ],
  ])('%s', async (_, parts) => {
    const { all, exitCode } = await replay(parts);
    // A stopped send would exit with 2. These bindings are only too simple to pass.
    expect(exitCode, all).toBe(4);
    expect(received.length).toBeGreaterThan(10);
  });

  it(
    "to an external store's server from a module's queue, on a connection of start",
    { tags: 'full' },
    async () => {
      const { exitCode, all } = await replay({
        top: `const admin = connect(ports.store); const queue = []; setInterval(() => queue.length && admin.write(queue.pop()), 1).unref();`,
        start: `${wrapStore} admin.write('ping'); queue.push('reset')`,
        sell: `${sale} await shop.store.put();`,
      });
      expect(exitCode, all).toBe(0);
      expect(received.join()).toContain('reset');
    },
  );

  it("in stop and close, on the store's connection and on new ones", async () => {
    const { exitCode, all } = await replay({
      top: `const client = connect(ports.store); const send = async (text) => { client.write(text); await once(client.ref(), 'data'); };
        const get = (path) => { const session = http2.connect('http://127.0.0.1:' + ports.rpc); return once(session.request({ ':path': path }), 'response').then(() => session.destroy()); };`,
      start: `shop.store = runtime.interleave({ put: () => send('put'), log: () => get('/log') }, { external: true }); await shop.store.log()`,
      sell: `${sale} await shop.store.put();`,
      fields: `deterministic: { autoAdvance: false }, async stop() { await ask(ports.store, 'reset'); await get('/reset'); if (client.bytesWritten > 0) await send('flush'); },
        async close() { await ask(ports.store, 'drop'); await send('quit'); client.destroy(); },`,
    });
    expect(exitCode, all).toBe(0);
    expect(received).toEqual(expect.arrayContaining(['reset', '/reset', 'flush', 'drop', 'quit']));
  });

  it('the handshake of an idle client, which the import does not await', async () => {
    const top = `const idle = connect(ports.broker); let rounds = 0;
      idle.on('connect', () => idle.write('hello')).on('data', () => ++rounds < 50 && idle.write('hello'));`;
    expect((await replay({ top, sell: sale })).exitCode).toBe(0);
  });

  it('to a server that it has started', async () => {
    const { exitCode } = await replay({
      top: 'const own = http.createServer((_, response) => response.end()).listen(0, "127.0.0.1").unref(); await once(own, "listening");',
      sell: `${sale} connect(own.address().port).end('GET / HTTP/1.0\\r\\n\\r\\n');`,
    });
    expect(exitCode).toBe(0);
  });
});

it(
  'says how close can end an idle client, whose last message is stopped',
  { tags: 'full' },
  async () => {
    const withClose = (call: string) =>
      replay({ top: openBroker, sell: sale, fields: `close: () => void broker.${call},` });
    const { all } = await withClose('end("QUIT")');
    expect(all).toContain('with `disconnect` or `destroy` in place of `quit`');
    expect((await withClose('destroy()')).exitCode).toBe(0);
    expect(received).toEqual([]);
  },
);

it("refuses a server's URL without its port", async () => {
  const fields = 'deterministic: { servers: ["redis://localhost"] },';
  const { exitCode, all } = await replay({ fields, sell: sale });
  expect(all).toContain('a URL without its port');
  expect(exitCode).toBe(2);
});

describe("the code's logging", () => {
  const log = 'console.log("selling");';
  const countIn = (text: string) => text.match(/selling/g)?.length ?? 0;

  it('is only counted in a pass, and is shown with --verbose', async () => {
    const { all } = await replay({ sell: `${log} ${sale}` });
    expect(all).toMatch(/the code printed [\d,]+ lines/);
    expect(countIn(all)).toBe(0);
    const verbose = await replay({ sell: `${log} ${sale}` }, '--verbose');
    expect(countIn(verbose.all)).toBeGreaterThan(40);
  });

  it('shows its last lines for a failure', async () => {
    const { exitCode, stderr } = await replay({
      sell: `${log} await shop.db.set((await shop.db.get()) + 1);`,
    });
    expect(exitCode).toBe(1);
    expect(countIn(stderr)).toBe(40);
  });

  it('shows its last lines if the time limit ends a thread that hangs', async () => {
    const { all } = await replay({ sell: `${log} for (;;);` }, '--timeout', '5');
    expect(all).toContain('still blocking its thread');
    expect(countIn(all)).toBe(1);
  });
});
