/**
 * Six small repositories in common shapes. Each implements a gate that admits a limited number of
 * callers, in a way that depends on how its code is built.
 */
import { nestJs, typeOrm } from './frameworks.ts';
import type { Files } from './sourceTree.ts';

export interface Repository {
  /** The app's `src/index.ts` exports `createGate(limit)`, and a `probe()` of the build's semantics. */
  readonly files: Files;
  /** Symbolic links, with their targets. */
  readonly links?: Readonly<Record<string, string>>;
  /** The folder of the app. Default: the root. */
  readonly app?: string;
  /** What the binding imports. Default: the app's `src/index.ts`. */
  readonly specifier?: string;
  readonly bug: Readonly<{ file: string; find: string; replace: string }>;
}

const common = {
  rootDir: 'src',
  outDir: 'dist',
  strict: true,
  lib: ['es2022'],
  skipLibCheck: true,
};
const project = (options: object): object => ({
  compilerOptions: { ...common, ...options },
  include: ['src'],
});
const legacyDecorators = { experimentalDecorators: true, emitDecoratorMetadata: true };

const methods = (limit: string): string => `enter(): boolean {
    if (this.inside >= ${limit}) return false;
    this.inside += 1;
    return true;
  }

  leave(): boolean {
    if (this.inside === 0) return false;
    this.inside -= 1;
    return true;
  }`;

const nestWithJest: Repository = {
  files: {
    ...nestJs,
    'package.json': { scripts: { test: 'jest' } },
    'tsconfig.json': project({ module: 'commonjs', target: 'es2021', ...legacyDecorators }),
    'src/options.d.ts': 'export interface Options { limit: number }',
    'src/limit.service.ts': `import { Inject, Injectable } from '@nestjs/common';
import { Options } from './options';

@Injectable()
export class LimitService {
  readonly limit = this.options.limit;

  constructor(@Inject('options') private readonly options: Options) {}
}`,
    'src/gate.service.ts': `import { Injectable } from '@nestjs/common';
import { LimitService } from './limit.service';

@Injectable()
export class GateService {
  inside = 0;

  constructor(private readonly limits: LimitService) {}

  ${methods('this.limits.limit')}
}`,
    'src/index.ts': `import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { GateService } from './gate.service';
import { LimitService } from './limit.service';

@Module({ providers: [GateService, LimitService] })
class AppModule {}

export async function createGate(limit: number): Promise<GateService> {
  const providers = [{ provide: 'options', useValue: { limit } }];
  const app = await NestFactory.createApplicationContext({ module: AppModule, providers }, { logger: false });
  return app.get(GateService);
}

export const probe = () => createGate(2);`,
  },
  bug: { file: 'src/limit.service.ts', find: 'options.limit', replace: 'options.limit + 1' },
};

const esModulesWithAliases: Repository = {
  files: {
    'package.json': { type: 'module', scripts: { test: 'vitest run' } },
    'tsconfig.json': { files: [], references: [{ path: './tsconfig.app.json' }] },
    'tsconfig.app.json': project({
      module: 'esnext',
      target: 'es2022',
      moduleResolution: 'bundler',
      verbatimModuleSyntax: true,
      paths: { '~/*': ['./src/*'] },
    }),
    'src/decorators.ts': `export function once<This>(method: (this: This) => boolean, _: DecoratorContext) {
  return function wrapper(this: This): boolean {
    return method.call(this);
  };
}`,
    'src/index.ts': `import { once } from '~/decorators.js';

class Gate {
  accessor inside = 0;
  label?: string;

  constructor(private readonly limit: number) {}

  @once
  ${methods('this.limit')}
}

export const createGate = (limit: number) => new Gate(limit);
export const probe = () => [Object.keys(createGate(2)), Gate.prototype.enter.name];`,
  },
  // tsc leaves aliases to a bundler.
  links: { 'dist/node_modules/~': 'dist' },
  specifier: '~/index',
  bug: {
    file: 'src/decorators.ts',
    find: 'return method',
    replace: 'method.call(this);\n    return method',
  },
};

const member = { extends: '@acme/tsconfig', include: ['src'] };

const pnpmWorkspace: Repository = {
  files: {
    'pnpm-workspace.yaml': 'packages: [packages/*]',
    'packages/tsconfig/tsconfig.json': {
      compilerOptions: {
        ...common,
        rootDir: '${configDir}/src',
        outDir: '${configDir}/dist',
        module: 'nodenext',
        target: 'es2022',
        composite: true,
      },
    },
    'packages/gate/package.json': {
      type: 'module',
      exports: { built: './dist/index.js', default: './src/index.ts' },
    },
    'packages/gate/tsconfig.json': { ...member, compilerOptions: { target: 'es2020' } },
    'packages/gate/src/index.ts': `export class Gate {
  inside = 0;
  label?: string;

  constructor(private readonly limit: number) {}

  ${methods('this.limit')}
}`,
    'packages/app/package.json': { type: 'module', dependencies: { '@acme/gate': 'workspace:*' } },
    'packages/app/tsconfig.json': { ...member, references: [{ path: '../gate' }] },
    'packages/app/src/index.ts': `import { Gate } from '@acme/gate';

class Door extends Gate {
  colour?: string;
}

export const createGate = (limit: number): Gate => new Door(limit);
export const probe = () => Object.keys(createGate(2));`,
  },
  links: {
    'packages/app/node_modules/@acme/gate': 'packages/gate',
    'packages/app/node_modules/@acme/tsconfig': 'packages/tsconfig',
    'packages/gate/node_modules/@acme/tsconfig': 'packages/tsconfig',
  },
  app: 'packages/app',
  bug: { file: 'packages/gate/src/index.ts', find: '>=', replace: '>' },
};

const commonJsWithMocha: Repository = {
  files: {
    'package.json': { scripts: { test: 'mocha' } },
    'tsconfig.base.json': { compilerOptions: { module: 'commonjs', target: 'es2019' } },
    'tsconfig.json': { extends: './tsconfig.base.json', ...project({}) },
    'lib/configured.js': `Object.defineProperty(exports, '__esModule', { value: true });
exports.default = class {
  constructor(options) {
    Object.assign(this, options);
  }
};`,
    'lib/configured.d.ts': 'export default class { constructor(options: object) }',
    'src/gate.ts': `import Configured from '../lib/configured';

class Gate extends Configured {
  limit!: number;
  inside = 0;

  ${methods('this.limit')}
}

export = Gate;`,
    'src/index.ts': `import Gate = require('./gate');

export const createGate = (limit: number) => new Gate({ limit });
export const probe = () => createGate(2);`,
  },
  // The declaration of `limit` then resets it.
  bug: { file: 'tsconfig.base.json', find: 'es2019', replace: 'es2022' },
};

const nodeTestOnBuild: Repository = {
  files: {
    'package.json': { type: 'module', scripts: { test: 'tsc && node --test dist' } },
    'tsconfig.json': project({
      module: 'nodenext',
      target: 'es2022',
      lib: ['es2022', 'esnext.disposable'],
      sourceMap: true,
    }),
    'src/index.ts': `class Gate {
  inside = 0;
  readonly #limit: number;

  constructor(limit: number) {
    this.#limit = limit;
  }

  ${methods('this.#limit')}
}

export const createGate = (limit: number) => new Gate(limit);

export function probe(): string[] {
  const events: string[] = [];
  using _ = { [Symbol.dispose]: () => void events.push('disposed') };
  events.push('used');
  return events;
}`,
  },
  specifier: '../dist/index.js',
  bug: { file: 'src/index.ts', find: '-= 1', replace: '= 0' },
};

const typeOrmEntities: Repository = {
  files: {
    ...typeOrm,
    'tsconfig.json': project({ module: 'commonjs', target: 'es2021', ...legacyDecorators }),
    'src/types.ts': `export enum Side { North = 'north', South = 'south' }
export type Count = number;`,
    'src/site.entity.ts': `import { Entity, OneToMany } from 'typeorm';
import { Gate } from './gate.entity';

@Entity()
export class Site {
  @OneToMany(() => Gate, 'site') gates!: Gate[];
}`,
    'src/gate.entity.ts': `import { Column, Entity, ManyToOne } from 'typeorm';
import { Site } from './site.entity';
import { Count, Side } from './types';

@Entity()
export class Gate {
  @Column({ default: 0 }) inside!: Count;
  @Column() limit!: number;
  @Column() side!: Side;
  @Column() openedAt!: Date;
  @Column() label!: string | null;
  @ManyToOne(() => Site) site!: Site;

  ${methods('this.limit')}
}`,
    'src/index.ts': `import { getMetadataArgsStorage } from 'typeorm';
import { Gate } from './gate.entity';

const columns: any[] = getMetadataArgsStorage().columns.filter(({ target }: any) => target === Gate);

export function createGate(limit: number): Gate {
  const defaults = columns.map(({ propertyName, options }) => [propertyName, options.default]);
  return Object.assign(new Gate(), Object.fromEntries(defaults), { limit });
}

export const probe = () => [Object.keys(new Gate()), columns.map(({ options }) => options.type.name)];`,
  },
  bug: { file: 'src/gate.entity.ts', find: 'default: 0', replace: 'default: 1' },
};

export const repositories: Readonly<Record<string, Repository>> = {
  'NestJS with Jest': nestWithJest,
  'ES modules with Vitest and aliases': esModulesWithAliases,
  'a pnpm workspace': pnpmWorkspace,
  'CommonJS with Mocha': commonJsWithMocha,
  'node:test on a tsc build': nodeTestOnBuild,
  'TypeORM entities': typeOrmEntities,
};
