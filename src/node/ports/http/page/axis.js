// Computes the axis of a chart: round ticks from zero, in one unit. Pure.

/** The units of each quantity as [name, size], smallest first. */
export const UNITS = {
  rate: [['requests/s', 1]],
  time: [['ms', 0.001], ['s', 1]],
  size: [['KiB', 1024], ['MiB', 1024 ** 2], ['GiB', 1024 ** 3]],
};

/**
 * Returns the unit, the top value and 3 to 5 ticks, each [value, label], for values up to `max`.
 */
export function buildAxis(max, units) {
  const [unit, size] = units.filter(([, each], i) => i === 0 || each <= max).pop();
  const highest = max > 0 ? max / size : 1;
  const power = 10 ** Math.floor(Math.log10(highest / 4));
  const step = [1, 2, 5, 10].map((each) => each * power).find((each) => each * 4 >= highest);
  const steps = Math.max(Math.ceil(highest / step), 2);
  const ticks = Array.from({ length: steps + 1 }, (_, i) => [i * step * size, (i * step).toLocaleString('en', { maximumSignificantDigits: 6 })]);
  return { unit, top: steps * step * size, ticks };
}
