<cib crm_feature_set="2.1" admin_epoch="0" epoch="2" num_updates="1"
  dc-uuid="9b262633-815c-4e5e-8f63-76486cab9ad2" have-quorum="1" remote-tls-port="0"
  validate-with="pacemaker-3.7" cib-last-written="Fri Jul 13 13:51:03 2012">
  <configuration>
    <crm_config>
      <cluster_property_set id="no-stonith">
        <nvpair id="opt-no-stonith" name="stonith-enabled" value="false" />
      </cluster_property_set>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="nvpair.id21848" name="dc-version"
          value="0.6.2-node: 000d7573fbf8ac5f0c2835c8739973e826d0671b" />
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="9b262633-815c-4e5e-8f63-76486cab9ad2" uname="node-b" type="member" />
      <node id="babfee4b-9c89-4df2-8ccb-3de2a3587d8d" uname="node-a" type="member" />
    </nodes>
    <rsc_defaults>
      <meta_attributes id="rsc_defaults-meta_attributes">
        <nvpair id="rsc_defaults-resource-stickiness" name="resource-stickiness" value="INFINITY" />
      </meta_attributes>
    </rsc_defaults>
    <resources>
      <clone id="ms-sf">
        <group id="group">
          <primitive id="stateful-1" class="ocf" type="Stateful" provider="heartbeat" />
          <primitive id="stateful-2" class="ocf" type="Stateful" provider="heartbeat" />
          <meta_attributes id="group-group.meta" />
        </group>
        <meta_attributes id="clone-ms-sf.meta">
          <nvpair id="promotable.meta.auto-35" name="promotable" value="true" />
          <nvpair id="ordered.meta.auto-35" name="ordered" value="false" />
          <nvpair id="interleave.meta.auto-35" name="interleave" value="false" />
          <nvpair id="notify.meta.auto-35" name="notify" value="false" />
          <nvpair id="nvpair.meta.auto-41" name="clone-max" value="2" />
          <nvpair id="nvpair.meta.auto-43" name="clone-node-max" value="1" />
          <nvpair id="nvpair.meta.auto-45" name="promoted-max" value="1" />
          <nvpair id="nvpair.meta.auto-47" name="promoted-node-max" value="1" />
          <nvpair id="unique-1" name="globally-unique" value="true" />
        </meta_attributes>
      </clone>
    </resources>
    <constraints>
      <rsc_location id="rsc_location" rsc="ms-sf">
        <rule id="location-0" role="Promoted" score="100">
          <expression id="expression.id22011" attribute="#uname" operation="eq" value="node-a" />
        </rule>
        <rule id="location-1" role="Promoted" score="50">
          <expression id="expression.id22030" attribute="#uname" operation="eq" value="node-b" />
        </rule>
      </rsc_location>
    </constraints>
  </configuration>
  <status />
</cib>
