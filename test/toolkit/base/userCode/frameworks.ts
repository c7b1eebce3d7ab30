/** Stand-ins for NestJS and TypeORM. Like them, they are CommonJS, and read decorators' metadata. */
import type { Files } from './sourceTree.ts';

function installedPackage(name: string, code: string): Files {
  const exported = [...code.matchAll(/exports\.(\w+) =/g)].map(([, each]) => each);
  return {
    [`node_modules/${name}/package.json`]: { name },
    [`node_modules/${name}/index.js`]: code,
    [`node_modules/${name}/index.d.ts`]: exported
      .map((each) => `export const ${each}: any;`)
      .join('\n'),
  };
}

const reflectMetadata = installedPackage(
  'reflect-metadata',
  `const tables = new WeakMap();
Reflect.metadata = (key, value) => (target, member) => {
  tables.set(target, { ...tables.get(target), [[key, member]]: value });
};
Reflect.getMetadata = (key, target, member) => tables.get(target)?.[[key, member]];`,
);

export const nestJs: Files = {
  ...reflectMetadata,
  ...installedPackage(
    '@nestjs/common',
    `require('reflect-metadata');
exports.Injectable = () => () => {};
exports.Module = ({ providers }) => Reflect.metadata('providers', providers);
exports.Inject = (token) => (target, _, index) => Reflect.metadata('token', token)(target, index);`,
  ),
  ...installedPackage(
    '@nestjs/core',
    `exports.NestFactory = {
  async createApplicationContext({ module, providers }) {
    const all = [...providers, ...Reflect.getMetadata('providers', module)];
    function get(token) {
      if (!all.includes(token)) return all.find(({ provide }) => provide === token).useValue;
      const types = Reflect.getMetadata('design:paramtypes', token) ?? [];
      return new token(...types.map((type, i) => get(Reflect.getMetadata('token', token, i) ?? type)));
    }
    return { get };
  },
};`,
  ),
};

export const typeOrm: Files = {
  ...reflectMetadata,
  ...installedPackage(
    'typeorm',
    `require('reflect-metadata');
const columns = [];
exports.getMetadataArgsStorage = () => ({ columns });
exports.Entity = () => () => {};
exports.ManyToOne = () => () => {};
exports.OneToMany = () => () => {};
exports.Column = (given) => (prototype, propertyName) => {
  const type = Reflect.getMetadata('design:type', prototype, propertyName);
  columns.push({ target: prototype.constructor, propertyName, options: { type, ...given } });
};`,
  ),
};
