<cib admin_epoch="0" epoch="4" num_updates="91" dc-uuid="c728b2aa-1e73-491f-a03c-8f0598bab169"
  have-quorum="true" remote-tls-port="0" validate-with="pacemaker-3.0"
  cib-last-written="Fri Jul 13 13:50:59 2012">
  <configuration>
    <crm_config>
      <cluster_property_set id="no-stonith">
        <nvpair id="opt-no-stonith" name="stonith-enabled" value="false" />
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="94ef659b-5fd8-4d6b-b0ed-3b40339f8132" uname="ssgtest1a" type="member" />
      <node id="c728b2aa-1e73-491f-a03c-8f0598bab169" uname="ssgtest1b" type="member" />
    </nodes>
    <resources>
      <group id="ClusterAlias">
        <primitive id="VIP" class="ocf" type="VIP-RIP.sh" provider="testing">
          <instance_attributes id="instance_attributes.id21881">
            <nvpair id="nvpair.id21888" name="ip" value="172.18.67.3" />
            <nvpair id="nvpair.id21896" name="nic" value="eth0" />
            <nvpair id="nvpair.id21905" name="lvs_support" value="true" />
          </instance_attributes>
        </primitive>
        <meta_attributes id="group-ClusterAlias.meta" />
      </group>
      <clone id="dolly">
        <primitive id="dollies" class="ocf" type="clone_server" provider="gn1" />
        <meta_attributes id="clone-dolly.meta">
          <nvpair id="nvpair.meta.auto-42" name="resource-stickiness" value="0" />
          <nvpair id="nvpair.meta.auto-40" name="clone-max" value="1" />
          <nvpair id="nvpair.meta.auto-44" name="clone-node-max" value="1" />
        </meta_attributes>
      </clone>
    </resources>
    <constraints>
      <rsc_location id="where_is_dolly" rsc="dolly">
        <rule id="preferred_where_is_dolly" score="INFINITY">
          <expression attribute="#uname" id="expression.id21994" operation="eq" value="ssgtest1b" />
        </rule>
      </rsc_location>
      <rsc_location id="place_CA" rsc="ClusterAlias">
        <rule id="preferred_place_CA" score="INFINITY">
          <expression attribute="#uname" id="expression.id22020" operation="eq" value="ssgtest1a" />
        </rule>
      </rsc_location>
    </constraints>
  </configuration>
  <status />
</cib>
