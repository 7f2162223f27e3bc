<?xml version="1.0" encoding="UTF-8"?>
<ROOT>
  <CLUSTER>
    <PARAM name="clusterName" value="orders"/>
    <PARAM name="nodeNames" value="db1,db2"/>
    <PARAM name="backIp1s" value="10.0.0.11,10.0.0.12"/>
    <PARAM name="gaussdbAppPath" value="/opt/om/app"/>
    <PARAM name="gaussdbLogPath" value="/opt/om/log"/>
    <PARAM name="gaussdbToolPath" value="/opt/om/tool"/>
  </CLUSTER>
  <DEVICELIST>
    <DEVICE sn="db1">
      <PARAM name="name" value="db1"/>
      <PARAM name="azName" value="AZ1"/>
      <PARAM name="azPriority" value="1"/>
      <PARAM name="backIp1" value="10.0.0.11"/>
      <PARAM name="sshIp1" value="10.0.0.11"/>
      <PARAM name="dataNum" value="1"/>
      <PARAM name="dataPortBase" value="15400"/>
      <PARAM name="dataNode1" value="/opt/om/data/dn,db2,/opt/om/data/dn"/>
    </DEVICE>
    <DEVICE sn="db2">
      <PARAM name="name" value="db2"/>
      <PARAM name="azName" value="AZ2"/>
      <PARAM name="azPriority" value="1"/>
      <PARAM name="backIp1" value="10.0.0.12"/>
      <PARAM name="sshIp1" value="10.0.0.12"/>
    </DEVICE>
  </DEVICELIST>
</ROOT>
