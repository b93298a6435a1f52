export const controllers: readonly string[];
export function kernelRefusal(): string | undefined;
export function setupRefusal(): string | undefined;
