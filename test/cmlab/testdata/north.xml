<?xml version="1.0" encoding="UTF-8"?>
<ROOT>
  <CLUSTER>
    <PARAM name="clusterName" value="north"/>
    <PARAM name="nodeNames" value="db1,db2"/>
    <PARAM name="backIp1s" value="10.77.0.1,10.77.0.2"/>
    <PARAM name="gaussdbAppPath" value="/opt/huawei/install/app"/>
    <PARAM name="gaussdbToolPath" value="/opt/huawei/install/om"/>
    <PARAM name="gaussdbLogPath" value="/opt/huawei/log"/>
    <PARAM name="tmpMppdbPath" value="/opt/huawei/tmp"/>
    <PARAM name="corePath" value="/opt/huawei/corefile"/>
  </CLUSTER>
  <DEVICELIST>
    <DEVICE sn="db1">
      <PARAM name="name" value="db1"/>
      <PARAM name="azName" value="AZ1"/>
      <PARAM name="azPriority" value="1"/>
      <PARAM name="backIp1" value="10.77.0.1"/>
      <PARAM name="sshIp1" value="10.77.0.1"/>
      <PARAM name="cmDir" value="/opt/huawei/data/cmserver"/>
      <PARAM name="cmsNum" value="1"/>
      <PARAM name="cmServerPortBase" value="15000"/>
      <PARAM name="cmServerListenIp1" value="10.77.0.1,10.77.0.2"/>
      <PARAM name="cmServerHaIp1" value="10.77.0.1,10.77.0.2"/>
      <PARAM name="cmServerLevel" value="1"/>
      <PARAM name="cmServerRelation" value="db1,db2"/>
      <PARAM name="dataNum" value="1"/>
      <PARAM name="dataPortBase" value="15400"/>
      <PARAM name="dataNode1" value="/opt/huawei/install/data/dn,db2,/opt/huawei/install/data/dn"/>
      <PARAM name="dataNode1_syncNum" value="1"/>
      <PARAM name="localStreamIpmap1" value="(10.77.0.1,10.77.0.1),(10.77.0.2,10.77.0.2)"/>
      <PARAM name="remoteStreamIpmap1" value="(10.77.0.3,10.77.0.3),(10.77.0.4,10.77.0.4),(10.77.0.5,10.77.0.5)"/>
      <PARAM name="remotedataPortBase" value="15400"/>
    </DEVICE>
    <DEVICE sn="db2">
      <PARAM name="name" value="db2"/>
      <PARAM name="azName" value="AZ1"/>
      <PARAM name="azPriority" value="1"/>
      <PARAM name="backIp1" value="10.77.0.2"/>
      <PARAM name="sshIp1" value="10.77.0.2"/>
      <PARAM name="cmDir" value="/opt/huawei/data/cmserver"/>
      <PARAM name="cmServerPortStandby" value="15000"/>
    </DEVICE>
  </DEVICELIST>
</ROOT>
