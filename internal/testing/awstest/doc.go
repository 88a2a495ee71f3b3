// Package awstest tests simrun's HTTP store through boto3 and the AWS SDK for JavaScript. The tests
// have the build tag "aws", and .ci/steps/objects installs what they need and runs them.
package awstest
