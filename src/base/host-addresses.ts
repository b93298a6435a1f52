import { networkInterfaces } from "node:os";

/** The addresses of each network interface. None if the process may open no netlink socket, as under systemd's RestrictAddressFamilies. */
export function hostAddresses(): ReturnType<typeof networkInterfaces> {
  try {
    return networkInterfaces();
  } catch {
    return {};
  }
}
