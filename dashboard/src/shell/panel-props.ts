/** What each page of the dashboard gets. */

export interface PanelProps {
  /** Offer nothing that changes the cluster. */
  readonly readOnly: boolean;
}
