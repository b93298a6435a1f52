/** The exit status of a check that ran, but could tell neither that its claim holds (0) nor that it fails (1). */
export const undecidedStatus = 3;
