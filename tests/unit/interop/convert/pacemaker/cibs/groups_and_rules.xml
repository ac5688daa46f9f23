<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="2" num_updates="0"
  admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair name="stonith-enabled" value="false" id="cib-bootstrap-options-stonith-enabled" />
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="mail1">
        <instance_attributes id="mail1-instance_attributes">
          <nvpair name="room" value="east" id="mail1-instance_attributes-room" />
          <nvpair name="disk_gb" value="2000" id="mail1-instance_attributes-disk_gb" />
        </instance_attributes>
      </node>
      <node id="2" uname="mail2">
        <instance_attributes id="mail2-instance_attributes">
          <nvpair name="room" value="west" id="mail2-instance_attributes-room" />
          <nvpair name="disk_gb" value="500" id="mail2-instance_attributes-disk_gb" />
        </instance_attributes>
      </node>
      <node id="3" uname="mail3">
        <instance_attributes id="mail3-instance_attributes">
          <nvpair name="room" value="west" id="mail3-instance_attributes-room" />
          <nvpair name="disk_gb" value="2000" id="mail3-instance_attributes-disk_gb" />
        </instance_attributes>
      </node>
    </nodes>
    <resources>
      <group id="mailstore">
        <primitive id="spool" class="ocf" provider="heartbeat" type="Filesystem">
          <instance_attributes id="spool-instance_attributes">
            <nvpair name="device" value="/dev/mapper/spool" id="spool-instance_attributes-device" />
            <nvpair name="directory" value="/srv/mail" id="spool-instance_attributes-directory" />
            <nvpair name="fstype" value="xfs" id="spool-instance_attributes-fstype" />
          </instance_attributes>
          <operations>
            <op name="monitor" interval="30s" timeout="40s" id="spool-monitor-30s" />
          </operations>
        </primitive>
        <primitive id="imap-ip" class="ocf" provider="heartbeat" type="IPaddr2">
          <instance_attributes id="imap-ip-instance_attributes">
            <nvpair name="ip" value="192.0.2.25" id="imap-ip-instance_attributes-ip" />
            <nvpair name="cidr_netmask" value="24" id="imap-ip-instance_attributes-cidr_netmask" />
          </instance_attributes>
          <operations>
            <op name="monitor" interval="10s" timeout="20s" id="imap-ip-monitor-10s" />
          </operations>
        </primitive>
        <primitive id="dovecot" class="systemd" type="dovecot">
          <operations>
            <op name="monitor" interval="20s" timeout="60s" id="dovecot-monitor-20s" />
          </operations>
        </primitive>
      </group>
      <group id="webmail">
        <primitive id="webmail-ip" class="ocf" provider="heartbeat" type="IPaddr2">
          <instance_attributes id="webmail-ip-instance_attributes">
            <nvpair name="ip" value="192.0.2.80" id="webmail-ip-instance_attributes-ip" />
            <nvpair name="cidr_netmask" value="24"
              id="webmail-ip-instance_attributes-cidr_netmask" />
          </instance_attributes>
          <operations>
            <op name="monitor" interval="10s" timeout="20s" id="webmail-ip-monitor-10s" />
          </operations>
        </primitive>
        <primitive id="httpd" class="systemd" type="httpd">
          <operations>
            <op name="monitor" interval="20s" timeout="60s" id="httpd-monitor-20s" />
          </operations>
        </primitive>
      </group>
    </resources>
    <constraints>
      <rsc_location id="mailstore-needs-space" rsc="mailstore">
        <rule score="-INFINITY" boolean-op="or" id="mailstore-needs-space-rule">
          <expression operation="not_defined" attribute="disk_gb"
            id="mailstore-needs-space-rule-expression" />
          <expression operation="lt" attribute="disk_gb" type="number" value="1000"
            id="mailstore-needs-space-rule-expression-0" />
        </rule>
      </rsc_location>
      <rsc_location id="mailstore-in-east" rsc="mailstore">
        <rule score="200" id="mailstore-in-east-rule">
          <expression operation="eq" attribute="room" value="east"
            id="mailstore-in-east-rule-expression" />
        </rule>
      </rsc_location>
      <rsc_location id="webmail-in-west" rsc="webmail">
        <rule score="50" id="webmail-in-west-rule">
          <expression operation="eq" attribute="room" value="west"
            id="webmail-in-west-rule-expression" />
          <expression operation="ne" attribute="#uname" value="mail2"
            id="webmail-in-west-rule-expression-0" />
        </rule>
      </rsc_location>
      <rsc_order id="mailstore-then-webmail" kind="Mandatory" first="mailstore" then="webmail" />
    </constraints>
  </configuration>
  <status />
</cib>
