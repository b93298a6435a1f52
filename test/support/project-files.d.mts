/** The sorted paths that .gitignore does not exclude; all of them without a pattern. As in `git ls-files`, "*" also matches slashes. */
export function projectFiles(...patterns: readonly string[]): string[];

/** Copies these files, with their uncommitted changes. Returns `target`. */
export function copySources(target: string): string;
