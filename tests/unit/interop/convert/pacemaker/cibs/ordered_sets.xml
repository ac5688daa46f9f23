<cib epoch="150" num_updates="31" admin_epoch="0" validate-with="pacemaker-3.0"
  crm_feature_set="3.0.6" update-origin="fc16-builder" update-client="cibadmin"
  cib-last-written="Fri Jul 13 13:51:11 2012" have-quorum="0" dc-uuid="fc16-builder">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="1.1.6-d60ebd5" />
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure"
          value="corosync" />
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false" />
        <nvpair id="cib-bootstrap-options-no-quorum-policy" name="no-quorum-policy"
          value="ignore" />
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="fc16-builder" type="member" uname="fc16-builder" />
      <node id="fc16-builder2" type="member" uname="fc16-builder2" />
    </nodes>
    <resources>
      <primitive class="ocf" id="A" provider="pacemaker" type="Dummy" />
      <primitive class="ocf" id="B" provider="pacemaker" type="Dummy" />
      <primitive class="ocf" id="C" provider="pacemaker" type="Dummy">
        <meta_attributes id="C-meta_attributes">
          <nvpair id="C-meta_attributes-target-role" name="target-role" value="Stopped" />
        </meta_attributes>
      </primitive>
      <primitive class="ocf" id="D" provider="pacemaker" type="Dummy">
        <meta_attributes id="D-meta_attributes">
          <nvpair id="D-meta_attributes-target-role" name="target-role" value="Stopped" />
        </meta_attributes>
      </primitive>
      <primitive class="ocf" id="E" provider="pacemaker" type="Dummy" />
      <primitive class="ocf" id="F" provider="pacemaker" type="Dummy" />
    </resources>
    <constraints>
      <rsc_order id="order-1">
        <resource_set id="require-all-set-1" sequential="false">
          <resource_ref id="B" />
          <resource_ref id="C" />
        </resource_set>
        <resource_set id="require-all-set-2">
          <resource_ref id="A" />
        </resource_set>
        <resource_set id="require-all-set-3" sequential="false">
          <resource_ref id="D" />
          <resource_ref id="E" />
        </resource_set>
        <resource_set id="require-all-set-4">
          <resource_ref id="F" />
        </resource_set>
      </rsc_order>
    </constraints>
  </configuration>
  <status />
</cib>
