// Prints what two JUnit readers from npm find in a file, as JSON, without the skipped cases. Run it
// in the folder in which the readers are installed.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

const require = createRequire(`${process.cwd()}/`);
const file = process.argv[2];

function byTestResultsParser() {
  const { status, suites } = require('test-results-parser').parse({ type: 'junit', files: [file] });
  return {
    passes: status === 'PASS',
    suites: suites.map((suite) => ({
      name: suite.name,
      seconds: suite.duration / 1000,
      cases: suite.cases.filter((each) => each.status !== 'SKIP').map((each) => ({
        name: each.name, passes: each.status === 'PASS', text: each.stack_trace,
      })),
    })),
  };
}

async function byJunit2json() {
  const { parse } = await import(require.resolve('junit2json'));
  const { failures, errors, testsuite } = await parse(readFileSync(file, 'utf8'));
  return {
    passes: !failures && !errors,
    suites: testsuite.map((suite) => ({
      name: suite.name,
      seconds: suite.time,
      cases: suite.testcase.filter((each) => !each.skipped).map((each) => {
        const [problem] = each.failure || each.error || [];
        return { name: each.name, passes: !problem, text: (problem && problem.inner) || '' };
      }),
    })),
  };
}

byJunit2json().then((junit2json) => console.log(
  JSON.stringify({ junit2json, 'test-results-parser': byTestResultsParser() }),
));
