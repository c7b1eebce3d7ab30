/** Simulates the HTTP status pages of processes and their clients, without encoding HTTP itself. */
import type { PageMaker } from '../../src/services/region/httpServer.ts';
import type { Address } from '../../src/world/wire.ts';
import type { Network } from './network.ts';
import type { ProcessLife } from './processLife.ts';

type Makers = Readonly<Record<string, PageMaker>>;
interface Kept {
  readonly tag: string;
  readonly page: unknown;
}

const timeoutUs = 2_000_000;
const nameOf = ({ host, port }: Address): string => `${host}:${port}`;

export class Pages {
  readonly #network: Network;
  readonly #doors = new Map<string, { readonly life: ProcessLife; readonly makers: Makers }>();

  constructor(network: Network) {
    this.#network = network;
  }

  open(life: ProcessLife, address: Address, makers: Makers): void {
    this.#doors.set(nameOf(address), { life, makers });
  }

  /**
   * Returns the fetch function of one process. It caches by tag, and returns the same object for an
   * unchanged page.
   */
  fetcherOf(life: ProcessLife): (address: Address, path: string) => Promise<unknown> {
    const kept = new Map<string, Kept>();
    return (address, path) =>
      new Promise((done, failed) => {
        const about = `${nameOf(address)}${path}`;
        const late = life.in(timeoutUs, () => failed(new Error(`${about}: no answer`)));
        const answered = (answer: () => void): void => {
          this.#network.once(address.host, life.host, () => {
            late.cancel();
            life.now(answer);
          });
        };
        this.#network.once(life.host, address.host, () => {
          const door = this.#doors.get(nameOf(address));
          if (door === undefined || door.life.ended) {
            return answered(() => failed(new Error(`${about}: refused`)));
          }
          const known = kept.get(about);
          door.life.now(() => {
            Promise.resolve(door.makers[path]!(known?.tag ?? '')).then(
              (made) => {
                if ('known' in made) return answered(() => done(known?.page));
                const page: unknown = JSON.parse(made.body);
                if (made.tag !== undefined) kept.set(about, { tag: made.tag, page });
                answered(() => done(page));
              },
              (error: unknown) => answered(() => failed(error)),
            );
          });
        });
      });
  }
}
