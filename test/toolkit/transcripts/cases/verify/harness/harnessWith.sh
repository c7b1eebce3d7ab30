# Writes a harness that differs from the correct one in the fields that the argument gives.
cat > test/whole.js <<END
import { correct } from './correct.js';
export const harness = { ...correct, $1 };
END
