const tokens = new Map<object, string[]>();

export function Inject(token: string): ParameterDecorator {
  return (target, _name, index) => {
    const list = tokens.get(target) ?? [];
    list[index] = token;
    tokens.set(target, list);
  };
}

export function create<T>(
  type: new (...args: never[]) => T,
  providers: Record<string, unknown>,
): T {
  const args = (tokens.get(type) ?? []).map((token) => providers[token]);
  return Reflect.construct(type, args);
}
