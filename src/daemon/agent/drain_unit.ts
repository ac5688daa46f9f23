/**
 * A unit that keeps a proxy's backends running at a shutdown until hb has drained and exited.
 *
 * hb does not know the backends. But systemd stops every enabled service after multi-user.target,
 * and that target after this unit. An order against hb.service would form a cycle with any enabled
 * unit that has `After=hb.service`. This unit only waits while hb is actually stopping, so such a
 * unit ends the wait instead.
 */
export const DRAIN_UNIT = "hb-drain.service";

export const DRAIN_UNIT_TEXT = `# Written by hb, because a virtual IP has a drain time.
[Unit]
Description=Keep services running until hb has drained its connections
After=multi-user.target
PartOf=hb.service
StartLimitIntervalSec=0

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/true
ExecStop=/bin/sh -c 'while systemctl is-active hb.service "hb@*" | grep -q deactivating; do sleep 0.2; done'
# The stop timeout of hb.service applies.
TimeoutStopSec=infinity
`;
