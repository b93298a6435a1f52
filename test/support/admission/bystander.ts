/** The p99 of a light client's writes beside a flood at twice the capacity, without the time on slow links and disks. */
export const bystanderP99MsMax = 1_000;
