"""The driver aws against moto, which imitates AWS but checks no signature, and against botocore's signatures."""

import json
import logging
import unittest

import botocore.session
import stores
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from issuer import identity_token
from moto.server import ThreadedMotoServer
from support import Case

ADDRESS, REGION = "http://127.0.0.1:5555", "eu-west-1"
KEY_ID, KEY = "ASIAEXAMPLEKEYID0001", "an/Example+Key/0f40+Characters/Like+AWSs"


def client(service):
    return botocore.session.get_session().create_client(
        service, REGION, endpoint_url=ADDRESS, aws_access_key_id=KEY_ID, aws_secret_access_key=KEY
    )


class Moto(Case):
    driver, fields = "aws", ""

    @classmethod
    def setUpClass(cls):
        logging.getLogger("werkzeug").setLevel(logging.ERROR)
        server = ThreadedMotoServer("127.0.0.1", 5555, verbose=False)
        server.start()
        unittest.addModuleCleanup(server.stop)
        # Moto loads a service at its first request, which can take longer than the driver waits.
        client("secretsmanager").list_secrets()
        client("ssm").describe_parameters()

    def setUp(self):
        self.options = {"address": ADDRESS, "plain_http": "true", "region": REGION, "access_key_id": KEY_ID}
        self.seeds = {"secret-access-key": KEY}

    def test_a_secret_is_followed_until_it_is_deleted(self):
        aws, self.options["name"] = client("secretsmanager"), "shop/db"
        self.refused("has no value of shop/db")
        arn = aws.create_secret(Name="shop/db", SecretString="first")["ARN"]
        self.assertEqual(self.must(name=arn).value, "first")
        aws.put_secret_value(SecretId=arn, SecretString=json.dumps({"username": "ann", "password": "sécond"}))
        aws.put_secret_value(SecretId=arn, SecretString="not yet", VersionStages=["AWSPENDING"])
        result = self.must(field="password", fields="username")
        self.assertEqual((result.value, result.username), ("sécond", "ann"))
        aws.put_secret_value(SecretId=arn, SecretBinary=b"\xff\0key")
        self.assertEqual(self.must().value.encode(errors="surrogateescape"), b"\xff\0key")
        aws.delete_secret(SecretId=arn)
        self.refused("scheduled for deletion")

    def test_a_role_is_assumed_with_an_identity_token(self):
        client("sts").get_caller_identity()
        client("secretsmanager").create_secret(Name="by-role", SecretString="first")
        self.options |= {"access_key_id": None, "role_arn": stores.ROLE, "sts_address": ADDRESS}
        self.seeds = {"identity-token": identity_token()}
        self.assertEqual(self.must(name="by-role", identity_audience="sts.amazonaws.com").value, "first")

    def test_a_parameter_is_decrypted(self):
        aws = client("ssm")
        self.options |= {"service": "ssm", "name": "/shop/key"}
        self.refused("has no value of /shop/key")
        for value in ["first", "second"]:
            aws.put_parameter(Name="/shop/key", Value=value, Type="SecureString", Overwrite=True)
            self.assertEqual(self.must().value, value)
        self.assertEqual(self.must(name="/shop/key:1").value, "first")

    def test_the_login_to_ecr_is_the_one_that_botocore_gets(self):
        theirs, result = client("ecr").get_authorization_token()["authorizationData"][0], self.must(service="ecr")
        login = stores.registry_login(result)
        self.assertEqual((login["username"], login["serveraddress"]), ("AWS", theirs["proxyEndpoint"]))
        self.assertEqual(int(result.expires), theirs["expiresAt"].timestamp())


class Signatures(stores.MockCase):
    driver = "aws"
    own_options = (("region", REGION), ("access_key_id", KEY_ID))
    own_seeds = (("secret-access-key", KEY),)

    def test_libcurl_signs_as_botocore_does(self):
        for service, name in [("secretsmanager", 'shöp/"db"'), ("ssm", "/shop/key"), ("ecr", None)]:
            for token in [None, 200 * "Ab/+9" + "=="]:
                self.must(service=service, name=name, seeds={"session-token": token})
                sent = self.server.requests.pop()
                self.assertEqual(sent.headers["X-Amz-Security-Token"], token)
                # All that AWS wants to be signed, whatever libcurl says that it has signed.
                wanted = ("host", "content-type", "x-amz-")
                headers = {key: value for key, value in sent.headers.items() if key.lower().startswith(wanted)}
                request = AWSRequest(sent.command, stores.ADDRESS + sent.path, headers, sent.body)
                request.context["timestamp"] = sent.headers["X-Amz-Date"]
                signer = SigV4Auth(Credentials(KEY_ID, KEY, token), service, REGION)
                signature = signer.signature(signer.string_to_sign(request, signer.canonical_request(request)), request)
                names = signer.signed_headers(signer.headers_to_sign(request))
                self.assertEqual(
                    sent.headers["Authorization"],
                    f"AWS4-HMAC-SHA256 Credential={signer.scope(request)}, SignedHeaders={names}, Signature={signature}",
                )
