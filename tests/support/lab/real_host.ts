/**
 * A shell script that makes the disk at $root resemble a production host:
 * - Pacemaker's tools are absent.
 * - /run is mounted `noexec`.
 * - firewalld allows only SSH and HTTP.
 *
 * The script also removes the firewalld definitions that no test uses, because they slow down each
 * boot and each query.
 */
export const PRODUCTION_HOST_SCRIPT = `
for name in 'crm*' 'cib*' 'pcs*' attrd_updater stonith_admin pacemakerd hb; do
  rm -f $root/usr/sbin/$name $root/usr/bin/$name
done

units=$root/etc/systemd/system
mkdir $units/multi-user.target.wants
ln -s ../noexec-run.service /lib/systemd/system/firewalld.service $units/multi-user.target.wants
cat >$units/noexec-run.service <<END
[Unit]
DefaultDependencies=no
Before=sysinit.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/mount -o remount,bind,noexec,nosuid,nodev /run
END

# firewalld drops all packets while it loads its rules, so the network must wait for its first reply.
mkdir -p $units/firewalld.service.d
cat >$units/firewalld.service.d/ready.conf <<END
[Unit]
Before=network-online.target
[Service]
ExecStartPost=busctl --timeout=80 call org.fedoraproject.FirewallD1 \\
  /org/fedoraproject/FirewallD1 org.fedoraproject.FirewallD1 getDefaultZone
END

if [ -d $root/usr/lib/firewalld ]; then
  find $root/usr/lib/firewalld $root/etc/firewalld -name '*.xml' |
    grep -Ev '/usr/lib/.*/(ssh|http|block|drop|trusted|allow-host-ipv6|icmptypes/(nei|r|mld).*).xml' |
    xargs rm -f
  for zone in public internal; do
    echo '<zone><service name="ssh"/><service name="http"/></zone>' \\
      >$root/etc/firewalld/zones/$zone.xml
  done
fi
`;
