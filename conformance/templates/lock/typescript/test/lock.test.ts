/** Model-based test: the code must take every step that the model allows, and no other. */
import { conformanceSuite } from 'bisim/vitest';

conformanceSuite('./lockBinding.ts');
