<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="2" num_updates="0"
  admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair name="stonith-enabled" value="false" id="cib-bootstrap-options-stonith-enabled" />
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="host1" />
      <node id="2" uname="host2" />
      <node id="3" uname="host3" />
    </nodes>
    <resources>
      <template id="volume" class="ocf" provider="heartbeat" type="Filesystem">
        <instance_attributes id="volume-instance_attributes">
          <nvpair name="fstype" value="xfs" id="volume-instance_attributes-fstype" />
        </instance_attributes>
        <operations>
          <op name="monitor" interval="30s" timeout="40s" id="volume-monitor-30s" />
        </operations>
      </template>
      <template id="guest" class="ocf" provider="heartbeat" type="VirtualDomain">
        <instance_attributes id="guest-instance_attributes">
          <nvpair name="hypervisor" value="qemu:///system"
            id="guest-instance_attributes-hypervisor" />
        </instance_attributes>
        <operations>
          <op name="monitor" interval="20s" timeout="30s" id="guest-monitor-20s" />
          <op name="stop" interval="0" timeout="180s" id="guest-stop-0" />
        </operations>
      </template>
      <primitive id="images" template="volume">
        <instance_attributes id="images-instance_attributes">
          <nvpair name="device" value="/dev/mapper/images" id="images-instance_attributes-device" />
          <nvpair name="directory" value="/srv/images" id="images-instance_attributes-directory" />
        </instance_attributes>
      </primitive>
      <primitive id="seeds" template="volume">
        <instance_attributes id="seeds-instance_attributes">
          <nvpair name="device" value="/dev/mapper/seeds" id="seeds-instance_attributes-device" />
          <nvpair name="directory" value="/srv/seeds" id="seeds-instance_attributes-directory" />
        </instance_attributes>
      </primitive>
      <primitive id="wiki" template="guest">
        <instance_attributes id="wiki-instance_attributes">
          <nvpair name="config" value="/srv/seeds/wiki.xml" id="wiki-instance_attributes-config" />
        </instance_attributes>
      </primitive>
      <primitive id="tracker" template="guest">
        <instance_attributes id="tracker-instance_attributes">
          <nvpair name="config" value="/srv/seeds/tracker.xml"
            id="tracker-instance_attributes-config" />
        </instance_attributes>
      </primitive>
      <primitive id="proxy" class="systemd" type="haproxy">
        <operations>
          <op name="monitor" interval="15s" timeout="60s" id="proxy-monitor-15s" />
        </operations>
      </primitive>
    </resources>
    <constraints>
      <rsc_location id="images-on-host1" rsc="images" score="100" node="host1" />
      <rsc_colocation id="one-host" score="INFINITY">
        <resource_set id="one-host-0">
          <resource_ref id="volume" />
          <resource_ref id="guest" />
          <resource_ref id="proxy" />
        </resource_set>
      </rsc_colocation>
      <rsc_order id="boot" kind="Mandatory">
        <resource_set id="boot-0">
          <resource_ref id="volume" />
          <resource_ref id="guest" />
          <resource_ref id="proxy" />
        </resource_set>
      </rsc_order>
    </constraints>
  </configuration>
  <status />
</cib>
