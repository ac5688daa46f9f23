<cib epoch="1" num_updates="20" admin_epoch="0" validate-with="pacemaker-3.0"
  cib-last-written="Fri Jul 13 13:51:17 2012" have-quorum="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false" />
        <nvpair id="cib-bootstrap-options-no-quorum-policy" name="no-quorum-policy"
          value="ignore" />
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="node1" type="member" uname="node1" />
      <node id="node2" type="member" uname="node2" />
    </nodes>
    <resources>
      <template class="ocf" id="template1" provider="pacemaker" type="Dummy" />
      <primitive id="rsc1" template="template1" />
      <primitive id="rsc2" template="template1" />
      <primitive id="rsc3" template="template1" />
      <primitive class="ocf" id="rsc4" provider="pacemaker" type="Dummy" />
      <primitive class="ocf" id="rsc5" provider="pacemaker" type="Dummy" />
    </resources>
    <constraints>
      <rsc_colocation id="template1-colo" score="INFINITY">
        <resource_set id="template1-colo-0">
          <resource_ref id="rsc5" />
        </resource_set>
        <resource_set id="template1-colo-1" sequential="true">
          <resource_ref id="template1" />
        </resource_set>
        <resource_set id="template1-colo-2">
          <resource_ref id="rsc4" />
        </resource_set>
      </rsc_colocation>
      <rsc_order id="template1-order">
        <resource_set id="template1-order-0">
          <resource_ref id="rsc4" />
        </resource_set>
        <resource_set id="template1-order-1" sequential="true">
          <resource_ref id="template1" />
        </resource_set>
        <resource_set id="template1-order-2">
          <resource_ref id="rsc5" />
        </resource_set>
      </rsc_order>
    </constraints>
  </configuration>
  <status />
</cib>
