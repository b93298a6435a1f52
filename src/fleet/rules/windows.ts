/**
 * Times of the week at which machines may reboot: "Mon-Fri 22:00-04:00", "Sat 00:00-24:00", "03:00-05:00" for every day. A
 * window that ends before it starts continues into the next day, and its days are those on which it starts. Times are those of
 * the group's time zone, so they follow summer time.
 */
const dayNames = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"] as const;
const dayMinutes = 24 * 60;

interface Window {
  /** First and last day, 0 for Sunday. The last one may come before the first, as in Sat-Mon. */
  readonly firstDay: number;
  readonly lastDay: number;
  /** Minutes since midnight. */
  readonly start: number;
  readonly end: number;
}

/** Returns the reason why `text` is no window, or undefined if it is one. */
export function windowProblem(text: string): string | undefined {
  return typeof parseWindow(text) === "string" ? (parseWindow(text) as string) : undefined;
}

export function isTimeZone(name: string): boolean {
  // The look-up takes 50 µs, and most groups have no windows.
  if (name === "UTC") return true;
  try {
    new Intl.DateTimeFormat("en-US", { timeZone: name });
    return true;
  } catch {
    return false;
  }
}

/** True if one of the windows is open, or if there are none. A text that is no window is never open. */
export function isWindowOpen(windows: readonly string[], timeZone: string, nowMs: number): boolean {
  if (windows.length === 0) return true;
  const { day, minute } = localTime(timeZone, nowMs);
  const dayBefore = (day + 6) % 7;
  return windows.some((text) => {
    const window = parseWindow(text);
    if (typeof window === "string") return false;
    const { start, end } = window;
    if (start < end) return startsOn(window, day) && minute >= start && minute < end;
    return (startsOn(window, day) && minute >= start) || (startsOn(window, dayBefore) && minute < end);
  });
}

function startsOn({ firstDay, lastDay }: Window, day: number): boolean {
  return (day - firstDay + 7) % 7 <= (lastDay - firstDay + 7) % 7;
}

function parseWindow(text: string): Window | string {
  const form = /^(?:([a-z]{3})(?:-([a-z]{3}))? +)?(\d\d):(\d\d)-(\d\d):(\d\d)$/i.exec(text.trim());
  if (form === null) return `${JSON.stringify(text)} is no window like "Mon-Fri 22:00-04:00"`;
  const [, first = "sun", last = form[1] ?? "sat"] = form;
  const [firstDay, lastDay] = [first, last].map((name) => dayNames.indexOf(name.toLowerCase() as "sun"));
  const [startHour, startMinute, endHour, endMinute] = form.slice(3).map(Number);
  const start = startHour! * 60 + startMinute!;
  const end = endHour! * 60 + endMinute!;
  if (firstDay === -1 || lastDay === -1)
    return `${JSON.stringify(text)} names no day: use Mon, Tue, Wed, Thu, Fri, Sat, Sun`;
  if (startMinute! > 59 || endMinute! > 59 || start >= dayMinutes || end > dayMinutes)
    return `${JSON.stringify(text)} has a time that does not exist`;
  if (start === end) return `${JSON.stringify(text)} is empty; a whole day is 00:00-24:00`;
  return { firstDay: firstDay!, lastDay: lastDay!, start, end };
}

function localTime(timeZone: string, nowMs: number): { readonly day: number; readonly minute: number } {
  const format = new Intl.DateTimeFormat("en-US", {
    timeZone,
    weekday: "short",
    hour: "2-digit",
    minute: "2-digit",
    hourCycle: "h23",
  });
  const parts = new Map(format.formatToParts(nowMs).map(({ type, value }) => [type, value]));
  const day = dayNames.indexOf(parts.get("weekday")!.toLowerCase() as "sun");
  return { day, minute: Number(parts.get("hour")) * 60 + Number(parts.get("minute")) };
}
