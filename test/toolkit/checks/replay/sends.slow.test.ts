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
    // A stand-in for the add-on, which would connect in native code.
    'addOns.cjs': `const { dlopen } = process;
      class QueryEngine { async query() { require('fs').writeSync(1, 'natively sold'); } startTransaction() {} }
      process.dlopen = (...args) => args[1] === 'prisma.node' ? (args[0].exports = { QueryEngine }) : dlopen(...args);`,
    'logger.ts': `import { Worker } from 'node:worker_threads'; new Worker('', { eval: true });`,
    'shop.mjs': `import dgram from 'node:dgram'; import { once } from 'node:events';
      import http from 'node:http'; import http2 from 'node:http2'; import net from 'node:net'; import { execFile, execFileSync, spawn } from 'node:child_process'; import { SHARE_ENV, Worker } from 'node:worker_threads';
      const ports = ${JSON.stringify(ports)};
      const connect = (port) => net.connect(port, '127.0.0.1').on('error', () => {}).unref();
      const ask = (port, text) => { const socket = connect(port).ref(); socket.write(text); return once(socket, 'data').then(() => void socket.destroy()); }; ${top}
      export const races = { name: 'shop', overlap: { faults: 0 }, ${fields}
        async start(_c, _i, runtime) { const row = { n: 0 }; const shop = { row, db: runtime.interleave({ add: async () => void (row.n += 1), get: async () => row.n, set: async (n) => void (row.n = n) }) }; ${start}; return shop; },
        actions: { async Sell(shop) { ${sell} } },
        observe: ({ row }) => ({ ...row }) };`,
  });
  const env = { NODE_OPTIONS: '--require ./addOns.cjs' };
  const options = { cwd: tree.path('.'), env, reject: false, all: true } as const;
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
    [
      "close, on a new connection to an external store's server",
      {
        start: wrapStore,
        sell: 'await shop.store.put();',
        fields: "close: () => ask(ports.store, 'sold'),",
      },
      5,
    ],
    [
      "stop, on a connection that start has opened to an external store's server",
      {
        start: `${wrapStore} await once((shop.jobs = connect(ports.store)), 'connect')`,
        sell: 'await shop.store.put(); shop.hasSold = true;',
        fields: "stop: ({ jobs, hasSold }) => void jobs.end(hasSold && 'sold'),",
      },
      6,
    ],
    [
      "a module's timer, on a connection that start has used",
      {
        top: `const jobs = connect(ports.store); const queue = []; setInterval(() => queue.length && jobs.write(queue.pop()), 1).unref();`,
        start: `${wrapStore} globalThis.isConnected ??= jobs.write('hello')`,
        sell: "await shop.store.put(); queue.push('sold');",
      },
      5,
    ],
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
    expect(received.join()).not.toContain('sold');
    expect(all).toMatch(new RegExp(`the code sends to localhost:\\d+ at shop.mjs:${line},`));
    expect(exitCode).toBe(2);
  });
});

it("stops a query of Prisma's native engine, unless its server is declared", async () => {
  const parts = {
    top: `const addOn = {}; process.dlopen(addOn, 'prisma.node');
      const engine = new addOn.exports.QueryEngine({ datamodel: 'provider = "postgresql"', datasourceOverrides: { db: 'postgres://127.0.0.1:' + ports.store + '/shop' } });`,
    sell: `${sale} await engine.query().catch(() => {});`,
  };
  const { exitCode, all } = await replay(parts, '--verbose');
  expect(all).not.toContain('natively sold');
  expect(all).toContain(`the code sends to localhost:${ports.store} at shop.mjs:9,`);
  expect(exitCode).toBe(2);
  const fields = 'deterministic: { servers: ["localhost:" + ports.store] },';
  expect((await replay({ ...parts, fields }, '--verbose')).all).toContain('natively sold');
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

/** Like a logger's transport, this thread learns of each sale through shared memory. */
const transport = (
  onSale: string,
  env = 'undefined',
) => `const sales = new Int32Array(new SharedArrayBuffer(4));
  const code = "Atomics.wait(require('worker_threads').workerData, 0, 0);" + ${onSale} + ".finally(() => process.exit())";
  const thread = new Worker(code, { eval: true, workerData: sales, env: ${env} }), exit = once(thread, 'exit');
  const notify = () => { Atomics.store(sales, 0, 1); Atomics.notify(sales, 0); };`;
const byTransport = (onSale: string, fields = '', env?: string): Parts => ({
  top: transport(onSale, env).replaceAll('\n', ''),
  sell: `${sale} notify();`,
  fields: `${fields} close: async () => { if (sales[0] > 0) await exit; await thread.terminate(); },`,
});

describe('a child that was started before the first action', () => {
  const relay = (source: string) =>
    `spawn(process.execPath, ['-e', '${source}, () => ' + ${report} + ')'], { stdio: ['pipe', 'ignore', 'ignore', 'ipc'] })`;

  it.each<[string, Parts, string]>([
    [
      'the input of a process of the import',
      {
        top: `const child = ${relay('process.stdin.once("data"')};`,
        sell: `${sale} child.stdin.write('sold');`,
        fields: 'close: () => void child.kill(),',
      },
      'sends to process:node at shop.mjs:8',
    ],
    [
      'a message to a process of start',
      {
        start: `globalThis.child ??= ${relay('process.once("message"')}`,
        sell: `${sale} try { child.send('sold'); } catch {}`,
        fields: 'close: () => void globalThis.child?.kill(),',
      },
      'sends to process:node at shop.mjs:8',
    ],
    [
      'a message of stop, although another program is declared',
      {
        start: `globalThis.child ??= ${relay('process.once("message"')}`,
        sell: `${sale} shop.hasSold = true;`,
        fields: `deterministic: { servers: ['process:git'] }, stop: ({ hasSold }) => void (hasSold && child.send('sold')), close: () => void globalThis.child?.kill(),`,
      },
      'sends to process:node at shop.mjs:6',
    ],
    [
      'the request of a thread',
      byTransport(
        `${report} + '.catch((error) => new Promise(() => process.nextTick(() => { throw error; })))'`,
      ),
      `sends to localhost:${ports.web} in the thread started at shop.mjs:5`,
    ],
    [
      'the request of a thread of a thread, which has flags of its own',
      byTransport(
        `"new Promise((resolve) => new (require('worker_threads').Worker)(" + JSON.stringify(${report} + ".catch(() => {})") + ", { eval: true, execArgv: [] }).on('exit', resolve))"`,
      ),
      `sends to localhost:${ports.web} in the thread started at shop.mjs:5`,
    ],
    [
      'a process of a thread that shares its environment',
      byTransport(
        `"(async () => require('child_process').execFileSync(process.execPath, ['-e', " + JSON.stringify(${report}) + "]))().catch(() => {})"`,
        '',
        'SHARE_ENV',
      ),
      'uses process:node in the thread started at shop.mjs:5',
    ],
  ])('passes nothing on: %s', async (_, parts, text) => {
    const { exitCode, all } = await replay(parts);
    expect(received).toEqual([]);
    expect(all).toContain(`the code ${text},`);
    expect(exitCode).toBe(2);
  });

  it('may be a thread under an option of Node that no thread may be given', async () => {
    const { top, ...parts } = byTransport('"Promise.resolve()"');
    const option = "process.env.NODE_OPTIONS += ' --use-openssl-ca';";
    const { exitCode, all } = await replay({ ...parts, top: `${option} ${top}` });
    expect(exitCode, all).toBe(0);
  });

  it('may be a thread that sends to a server in `servers`', async () => {
    const servers = 'deterministic: { servers: ["localhost:" + ports.web] },';
    const { exitCode, all } = await replay(byTransport(report, servers));
    expect(exitCode, all).toBe(0);
    expect(received).toContain('/sold');
  });
});

describe('a deterministic binding may start', () => {
  it.each<[string, Parts]>([
    ['a thread that hears of each sale, and sends nothing', byTransport('"Promise.resolve()"')],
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

  it("in stop and close, on the store's connection", async () => {
    const { exitCode, all } = await replay({
      top: `const client = connect(ports.store); const send = async (text) => { client.write(text); await once(client.ref(), 'data'); };`,
      start: `shop.store = runtime.interleave({ put: () => send('put') }, { external: true })`,
      sell: `${sale} await shop.store.put();`,
      fields: `deterministic: { autoAdvance: false }, async stop() { if (client.bytesWritten > 0) await send('flush'); },
        async close() { await send('quit'); client.destroy(); },`,
    });
    expect(exitCode, all).toBe(0);
    expect(received).toEqual(expect.arrayContaining(['flush', 'quit']));
  });

  it("the second round of a reset in start, from a callback of the client's own", async () => {
    const { exitCode, all } = await replay({
      top: `const admin = connect(ports.store); let rounds, done; admin.on('data', () => (++rounds === 1 ? admin.write('commit') : done()));
        const reset = () => new Promise((resolve) => { rounds = 0; done = resolve; admin.ref().write('reset'); });`,
      start: `await reset(); ${wrapStore}`,
      sell: `${sale} await shop.store.put();`,
      fields: 'close: () => void admin.destroy(),',
    });
    expect(exitCode, all).toBe(0);
    expect(received).toContain('commit');
  });

  it("Redis's QUIT on any connection", async () => {
    const fields = String.raw`close: () => void broker.end('*1\r\n$4\r\nquit\r\n'),`;
    const { exitCode, all } = await replay({ top: openBroker, sell: sale, fields });
    expect(exitCode, all).toBe(0);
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

it.each([
  ['an import', { top: 'const save = util.debounce(() => {}, 2000);', sell: `${sale} save();` }],
  [
    'start',
    { start: 'shop.save = util.throttle(() => {}, 1, 2000)', sell: `${sale} shop.save();` },
  ],
])("refuses a function of Node's that waits in real time, from %s", async (_, parts) => {
  const top = `import util from 'node:util'; ${'top' in parts ? parts.top : ''}`;
  const { exitCode, all } = await replay({ ...parts, top });
  expect(all).toContain('which waits in real time');
  expect(exitCode).toBe(2);
});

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
