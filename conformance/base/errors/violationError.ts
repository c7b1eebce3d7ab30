import { shareClass } from './sharedClass.ts';
import { UsageError } from './usageError.ts';

/**
 * An input that fails the check on which a command rests: the model of a replay, or the unchanged
 * code of a mutation test. The command exits with code 1, as that check itself does.
 */
export class ViolationError extends UsageError {}

shareClass(ViolationError, 'ViolationError');
