extension MessageNumbers {
    /// The field numbers of `resource.k8s.io`.
    @MessageListBuilder static var devices: [MessageNumbers] {
        MessageNumbers(
            .resource, "AllocatedDeviceStatus",
            [
                "driver": 1, "pool": 2, "device": 3, "conditions": 4, "data": 5, "networkData": 6,
                "shareID": .kept(7),
            ])
        MessageNumbers(
            .resource, "AllocationResult",
            ["devices": 1, "nodeSelector": 3, "allocationTimestamp": 5])
        MessageNumbers(.resource, "CELDeviceSelector", ["expression": 1])
        MessageNumbers(
            .resource, "CapacityRequestPolicy", ["default": 1, "validValues": 3, "validRange": 4])
        MessageNumbers(.resource, "CapacityRequestPolicyRange", ["min": 1, "max": 2, "step": 3])
        MessageNumbers(.resource, "CapacityRequirements", ["requests": 1])
        MessageNumbers(.resource, "Counter", ["value": 1])
        MessageNumbers(.resource, "CounterSet", ["name": 1, "counters": 2])
        MessageNumbers(
            .resource, "Device",
            [
                "name": 1, "attributes": 2, "capacity": 3, "consumesCounters": 4,
                "nodeName": .kept(5), "nodeSelector": 6, "allNodes": .kept(7), "taints": 8,
                "bindsToNode": .kept(9), "bindingConditions": 10, "bindingFailureConditions": 11,
                "allowMultipleAllocations": .kept(12),
            ])
        MessageNumbers(
            .resource, "DeviceAllocationConfiguration",
            [
                "source": 1, "requests": 2,
                "deviceConfiguration": .embedded(3, "DeviceConfiguration"),
            ])
        MessageNumbers(.resource, "DeviceAllocationResult", ["results": 1, "config": 2])
        MessageNumbers(
            .resource, "DeviceAttribute",
            ["int": .kept(2), "bool": .kept(3), "string": .kept(4), "version": .kept(5)])
        MessageNumbers(.resource, "DeviceCapacity", ["value": 1, "requestPolicy": 2])
        MessageNumbers(.resource, "DeviceClaim", ["requests": 1, "constraints": 2, "config": 3])
        MessageNumbers(
            .resource, "DeviceClaimConfiguration",
            ["requests": 1, "deviceConfiguration": .embedded(2, "DeviceConfiguration")])
        MessageNumbers(.resource, "DeviceClass", ["metadata": 1, "spec": 2])
        MessageNumbers(
            .resource, "DeviceClassConfiguration",
            ["deviceConfiguration": .embedded(1, "DeviceConfiguration")])
        MessageNumbers(
            .resource, "DeviceClassSpec",
            ["selectors": 1, "config": 2, "extendedResourceName": .kept(4)])
        MessageNumbers(.resource, "DeviceConfiguration", ["opaque": 1])
        MessageNumbers(
            .resource, "DeviceConstraint",
            ["requests": 1, "matchAttribute": .kept(2), "distinctAttribute": .kept(3)])
        MessageNumbers(.resource, "DeviceCounterConsumption", ["counterSet": 1, "counters": 2])
        MessageNumbers(.resource, "DeviceRequest", ["name": 1, "exactly": 2, "firstAvailable": 3])
        MessageNumbers(
            .resource, "DeviceRequestAllocationResult",
            [
                "request": 1, "driver": 2, "pool": 3, "device": 4, "adminAccess": .kept(5),
                "tolerations": 6, "bindingConditions": 7, "bindingFailureConditions": 8,
                "shareID": .kept(9), "consumedCapacity": 10,
            ])
        MessageNumbers(.resource, "DeviceSelector", ["cel": 1])
        MessageNumbers(
            .resource, "DeviceSubRequest",
            [
                "name": 1, "deviceClassName": 2, "selectors": 3, "allocationMode": 4, "count": 5,
                "tolerations": 6, "capacity": 7,
            ])
        MessageNumbers(
            .resource, "DeviceTaint", ["key": 1, "value": 2, "effect": 3, "timeAdded": 4])
        MessageNumbers(
            .resource, "DeviceToleration",
            ["key": 1, "operator": 2, "value": 3, "effect": 4, "tolerationSeconds": .kept(5)])
        MessageNumbers(
            .resource, "ExactDeviceRequest",
            [
                "deviceClassName": 1, "selectors": 2, "allocationMode": 3, "count": 4,
                "adminAccess": .kept(5), "tolerations": 6, "capacity": 7,
            ])
        MessageNumbers(
            .resource, "NetworkDeviceData", ["interfaceName": 1, "ips": 2, "hardwareAddress": 3])
        MessageNumbers(.resource, "OpaqueDeviceConfiguration", ["driver": 1, "parameters": 2])
        MessageNumbers(.resource, "ResourceClaim", ["metadata": 1, "spec": 2, "status": 3])
        MessageNumbers(
            .resource, "ResourceClaimConsumerReference",
            ["apiGroup": 1, "resource": 3, "name": 4, "uid": 5])
        MessageNumbers(.resource, "ResourceClaimSpec", ["devices": 1])
        MessageNumbers(
            .resource, "ResourceClaimStatus", ["allocation": 1, "reservedFor": 2, "devices": 4])
        MessageNumbers(.resource, "ResourceClaimTemplate", ["metadata": 1, "spec": 2])
        MessageNumbers(.resource, "ResourceClaimTemplateSpec", ["metadata": 1, "spec": 2])
        MessageNumbers(
            .resource, "ResourcePool", ["name": 1, "generation": 2, "resourceSliceCount": 3])
        MessageNumbers(.resource, "ResourceSlice", ["metadata": 1, "spec": 2])
        MessageNumbers(
            .resource, "ResourceSliceSpec",
            [
                "driver": 1, "pool": 2, "nodeName": .kept(3), "nodeSelector": 4,
                "allNodes": .kept(5), "devices": 6, "perDeviceNodeSelection": .kept(7),
                "sharedCounters": 8,
            ])
    }
}
