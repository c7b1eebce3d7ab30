/** The part of liferaft that the binding uses. The package has no types. */
declare module 'liferaft' {
  namespace Raft {
    interface Packet {
      readonly type: string;
      readonly state: number;
      readonly data?: { readonly granted?: boolean };
    }
  }
  class Raft {
    static readonly LEADER: number;
    static readonly states: readonly string[];
    constructor(address: string, options: { Log?: unknown });
    readonly state: number;
    readonly term: number;
    readonly votes: { readonly for: string | null };
    join(
      address: string,
      write: (packet: Raft.Packet, done: (error: undefined, reply: Raft.Packet) => void) => void,
    ): void;
    emit(event: 'data', packet: Raft.Packet, reply: (packet: Raft.Packet) => void): void;
    promote(): Promise<Raft>;
  }
  export = Raft;
}
