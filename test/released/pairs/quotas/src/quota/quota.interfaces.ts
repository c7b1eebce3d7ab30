export interface Counter {
  read(): Promise<number>;
  incrementBelow(limit: number): Promise<boolean>;
  clear(): Promise<void>;
}

export interface Plan {
  requests: number;
}
