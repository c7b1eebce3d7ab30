/**
 * Import this first in an isolated test of an adapter. Its process then counts as Bisim's own, so the test may
 * declare scratch stores and call them directly.
 */
import { thread } from '../../conformance/base/runtime/storeHost.ts';

thread.command ??= {};
