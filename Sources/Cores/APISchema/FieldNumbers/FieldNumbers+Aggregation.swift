extension MessageNumbers {
    /// The field numbers of `k8s.io/kube-aggregator/pkg/apis/apiregistration/v1`.
    @MessageListBuilder static var aggregation: [MessageNumbers] {
        MessageNumbers(.apiregistration, "APIService", ["metadata": 1, "spec": 2, "status": 3])
        MessageNumbers(
            .apiregistration, "APIServiceCondition",
            ["type": 1, "status": 2, "lastTransitionTime": 3, "reason": 4, "message": 5])
        MessageNumbers(
            .apiregistration, "APIServiceSpec",
            [
                "service": 1, "group": 2, "version": 3, "insecureSkipTLSVerify": 4, "caBundle": 5,
                "groupPriorityMinimum": 7, "versionPriority": 8,
            ])
        MessageNumbers(.apiregistration, "APIServiceStatus", ["conditions": 1])
        MessageNumbers(
            .apiregistration, "ServiceReference", ["namespace": 1, "name": 2, "port": .kept(3)])
    }
}
