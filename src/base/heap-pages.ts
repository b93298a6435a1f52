/**
 * V8 keeps an object of up to 128 KiB in a page of 256 KiB, and counts whole pages against the limit of its heap. Its figure for the used
 * heap leaves out the gaps: two strings of 87 KB leave a third of their page empty.
 */
const pageBytes = 256 * 1024;
/** Without the header of Node.js 20. Later releases have a smaller one. */
const usableBytes = pageBytes - 4_500;
/** A longer object gets pages of its own size. */
const objectBytesMax = pageBytes / 2;
/** The gaps beside shorter objects are below 3 %. */
const objectBytesMin = 8 * 1024;

/** True if a second copy of this key would not be measured in full: it leaves a gap, or lies outside the heap. */
export function isLongKey({ length }: string): boolean {
  return length >= objectBytesMin;
}

/** Its part of the gap, for a latin1 string in a page with others of this length. */
export function pageGapBytes(length: number): number {
  if (length < objectBytesMin || length > objectBytesMax) return 0;
  return Math.ceil(pageBytes / Math.floor(usableBytes / length)) - length;
}
