<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="2" num_updates="0"
  admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair name="stonith-enabled" value="false" id="cib-bootstrap-options-stonith-enabled" />
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="stock1" />
      <node id="2" uname="stock2" />
      <node id="3" uname="stock3" />
    </nodes>
    <resources>
      <primitive id="writer-ip" class="ocf" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="writer-ip-instance_attributes">
          <nvpair name="ip" value="203.0.113.74" id="writer-ip-instance_attributes-ip" />
          <nvpair name="cidr_netmask" value="24" id="writer-ip-instance_attributes-cidr_netmask" />
        </instance_attributes>
        <operations>
          <op name="monitor" interval="10s" timeout="20s" id="writer-ip-monitor-10s" />
        </operations>
      </primitive>
      <clone id="store-clone">
        <meta_attributes id="store-clone-meta_attributes">
          <nvpair name="promotable" value="true" id="store-clone-meta_attributes-promotable" />
          <nvpair name="promoted-max" value="1" id="store-clone-meta_attributes-promoted-max" />
          <nvpair name="clone-max" value="3" id="store-clone-meta_attributes-clone-max" />
          <nvpair name="notify" value="true" id="store-clone-meta_attributes-notify" />
          <nvpair name="interleave" value="true" id="store-clone-meta_attributes-interleave" />
        </meta_attributes>
        <group id="store">
          <primitive id="journal" class="ocf" provider="shop" type="journal">
            <operations>
              <op name="monitor" interval="11s" role="Unpromoted" timeout="30s"
                id="journal-monitor-11s" />
              <op name="monitor" interval="10s" role="Promoted" timeout="30s"
                id="journal-monitor-10s" />
            </operations>
          </primitive>
          <primitive id="catalog" class="ocf" provider="shop" type="catalog">
            <instance_attributes id="catalog-instance_attributes">
              <nvpair name="port" value="7400" id="catalog-instance_attributes-port" />
            </instance_attributes>
            <operations>
              <op name="monitor" interval="16s" role="Unpromoted" timeout="30s"
                id="catalog-monitor-16s" />
              <op name="monitor" interval="15s" role="Promoted" timeout="30s"
                id="catalog-monitor-15s" />
            </operations>
          </primitive>
        </group>
      </clone>
    </resources>
    <constraints>
      <rsc_location id="primary-on-stock1" rsc="store-clone">
        <rule role="Promoted" score="100" id="primary-on-stock1-rule">
          <expression operation="eq" attribute="#uname" value="stock1"
            id="primary-on-stock1-rule-expression" />
        </rule>
      </rsc_location>
      <rsc_location id="else-on-stock2" rsc="store-clone">
        <rule role="Promoted" score="50" id="else-on-stock2-rule">
          <expression operation="eq" attribute="#uname" value="stock2"
            id="else-on-stock2-rule-expression" />
        </rule>
      </rsc_location>
      <rsc_colocation id="writer-with-primary" score="INFINITY" rsc="writer-ip"
        with-rsc="store-clone" with-rsc-role="Promoted" />
      <rsc_order id="promote-then-writer" kind="Mandatory" first="store-clone"
        first-action="promote" then="writer-ip" then-action="start" />
    </constraints>
  </configuration>
  <status />
</cib>
