# Copies the project once for each class of gap.
make() {
  cp -r project "$1"
  echo "export default { specDirectories: [{ specs: 'specs', binding: 'binding.js' }], parallel: 1, gaps: { $2 } };" > "$1/bisim.config.js"
}
ignore_jump() { sed "s/Jump: .*//; s/name: 'lift',/& ignored: ['Jump'],/" project/binding.js > "$1/binding.js"; }
edit_cfg() { sed "$2" project/specs/Lift.cfg > "$1/specs/Lift.cfg"; }

make blocking ''
make acceptedBlocking "accept: { 'untaken-action:Return': 'only a jump leads to it' }"
for name in blocking acceptedBlocking; do ignore_jump $name; done

make fact ''
make strictFact 'strict: true'
make acceptedFact "strict: true, accept: { 'unchecked-action:Return': 'the top is out of reach' }"
for name in fact strictFact acceptedFact; do edit_cfg $name 's/Top = 2/Top = 9/'; done

make violatedModel ''
edit_cfg violatedModel 's/TypeOK/Low/'

make staleBuild ''
echo 'export const ground = 0;' | tee staleBuild/floors.ts > staleBuild/floors.js
{ echo "import './floors.js';"; cat project/binding.js; } > staleBuild/binding.js

make unknownField ''
sed "s/name: 'lift',/& hiden: [],/" project/binding.js > unknownField/binding.js
