/**
 * Tests that an instance of the metadata service keeps the responses of its links (connections)
 * separate.
 */
import { expect, it } from 'vitest';
import { RouteServer } from '../../../../src/services/metadata/routeServer.ts';
import { writeHello } from '../../../../src/services/requests/hello.ts';
import { ByteWriter, Malformed } from '../../../../src/platform/bytes.ts';
import type { Link, LinkEvents, Wire } from '../../../../src/platform/wire.ts';
import { table } from './metadataCluster.ts';

const address = { host: 'm1', port: 1 };

it('still answers one link correctly after another has sent a malformed key', async () => {
  let events: LinkEvents | undefined;
  const listen: Wire['listen'] = async (_, linkEvents) => {
    events = linkEvents;
    return { address, close: async () => undefined };
  };
  const wire: Wire = { listen, connect: () => Promise.reject(new Error('it calls nobody')) };
  const server = new RouteServer({ region: 'r', address, wire });
  await server.start();
  const openLink = () => {
    const responses: string[] = [];
    let onFrame = (_: Buffer): void => undefined;
    const fakeLink: Link = {
      // `heardBy` registers the server's handler for the frames that arrive on this link.
      remote: 'e1',
      close: () => undefined,
      heardBy: (handler) => void (onFrame = handler),
      send: (content) => responses.push(Buffer.from(content).toString('hex')) > 0,
    };
    events!.frame(writeHello({ role: 'client', region: 'r', from: 'router' }), fakeLink);
    return { responses, sendLookups: (lookups: ByteWriter) => onFrame(lookups.take()) };
  };
  const [wellBehavedLink, malformedLink] = [openLink(), openLink()];
  wellBehavedLink.sendLookups(new ByteWriter().text(table));
  expect(() => malformedLink.sendLookups(new ByteWriter().text(table).text('short'))).toThrow(
    Malformed,
  );
  wellBehavedLink.sendLookups(new ByteWriter().text(table));
  expect(wellBehavedLink.responses).toEqual(['00', '00']);
});
