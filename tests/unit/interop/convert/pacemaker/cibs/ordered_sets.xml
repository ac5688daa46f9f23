<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="2" num_updates="0"
  admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair name="stonith-enabled" value="false" id="cib-bootstrap-options-stonith-enabled" />
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="erp1" />
      <node id="2" uname="erp2" />
      <node id="3" uname="erp3" />
    </nodes>
    <resources>
      <primitive id="billing" class="systemd" type="billing">
        <operations>
          <op name="monitor" interval="30s" timeout="60s" id="billing-monitor-30s" />
        </operations>
      </primitive>
      <primitive id="broker" class="systemd" type="rabbitmq-server">
        <operations>
          <op name="monitor" interval="15s" timeout="60s" id="broker-monitor-15s" />
        </operations>
      </primitive>
      <primitive id="ledger" class="systemd" type="ledger">
        <operations>
          <op name="monitor" interval="15s" timeout="60s" id="ledger-monitor-15s" />
        </operations>
      </primitive>
      <primitive id="portal" class="systemd" type="portal">
        <operations>
          <op name="monitor" interval="30s" timeout="60s" id="portal-monitor-30s" />
        </operations>
      </primitive>
      <primitive id="portal-ip" class="ocf" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="portal-ip-instance_attributes">
          <nvpair name="ip" value="198.51.100.40" id="portal-ip-instance_attributes-ip" />
          <nvpair name="cidr_netmask" value="24" id="portal-ip-instance_attributes-cidr_netmask" />
        </instance_attributes>
        <operations>
          <op name="monitor" interval="10s" timeout="20s" id="portal-ip-monitor-10s" />
        </operations>
      </primitive>
      <primitive id="shipping" class="systemd" type="shipping">
        <operations>
          <op name="monitor" interval="30s" timeout="60s" id="shipping-monitor-30s" />
        </operations>
      </primitive>
    </resources>
    <constraints>
      <rsc_location id="broker-on-erp2" rsc="broker" score="100" node="erp2" />
      <rsc_location id="ledger-on-erp1" rsc="ledger" score="100" node="erp1" />
      <rsc_colocation id="portal-together" score="INFINITY" rsc="portal-ip" with-rsc="portal" />
      <rsc_order id="tiers" kind="Mandatory">
        <resource_set sequential="false" id="tiers-0">
          <resource_ref id="ledger" />
          <resource_ref id="broker" />
        </resource_set>
        <resource_set sequential="false" id="tiers-1">
          <resource_ref id="billing" />
          <resource_ref id="shipping" />
        </resource_set>
        <resource_set id="tiers-2">
          <resource_ref id="portal" />
          <resource_ref id="portal-ip" />
        </resource_set>
      </rsc_order>
    </constraints>
  </configuration>
  <status />
</cib>
