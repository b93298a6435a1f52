/** Drawn with strokes on a square of 24. */
const paths = {
  audit: "M6 3h12v18H6zM9 8h6M9 12h6M9 16h3",
  clock: "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18zM12 7v5l3 2",
  eye: "M2 12s4-7 10-7 10 7 10 7-4 7-10 7S2 12 2 12zM12 9a3 3 0 1 0 0 6 3 3 0 0 0 0-6z",
  history: "M4 12a8 8 0 1 0 2.5-5.8M4 3v5h5M12 8v4l3 2",
  key: "M8 8a4 4 0 1 0 0 8 4 4 0 0 0 0-8zM12 12h9v4M17 12v3",
  keyboard: "M3 6h18v12H3zM7 10h0M12 10h0M17 10h0M8 14h8",
  lock: "M6 11h12v9H6zM8 11V8a4 4 0 0 1 8 0v3",
  members:
    "M12 3a3 3 0 1 0 0 6 3 3 0 0 0 0-6zM5 15a3 3 0 1 0 0 6 3 3 0 0 0 0-6zM19 15a3 3 0 1 0 0 6 3 3 0 0 0 0-6zM10.5 9l-4 6M13.5 9l4 6M8 18h8",
  menu: "M4 7h16M4 12h16M4 17h16",
  plug: "M9 3v5M15 3v5M6 8h12v4a6 6 0 0 1-12 0zM12 18v3",
  pulse: "M2 12h4l3 7 5-15 3 8h5",
  restart: "M20 12a8 8 0 1 1-2.5-5.8M20 3v5h-5",
  servers: "M4 4h16v6H4zM4 14h16v6H4zM8 7h0M8 17h0",
  sliders: "M4 7h9M19 7h1M4 17h2M12 17h8M16 4.5v5M9 14.5v5",
  space: "M5 20v-8M12 20V4M19 20v-5M2 20h20",
  slow: "M7 3h10M7 21h10M8 3v4l4 5-4 5v4M16 3v4l-4 5 4 5v4",
  users: "M12 4a4 4 0 1 0 0 8 4 4 0 0 0 0-8zM4 21a8 8 0 0 1 16 0",
} as const;

export type IconName = keyof typeof paths;

/** Decoration: what it means also stands beside it as text. */
export function Icon({ name }: { readonly name: IconName }) {
  return (
    <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
      <path d={paths[name]} />
    </svg>
  );
}
