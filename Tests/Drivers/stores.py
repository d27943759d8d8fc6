"""The drivers aws and http against a mock: each failure that AWS documents, and broken answers."""

import base64
import email.utils
import json
import threading
import time
import urllib.parse

from issuer import SUBJECT, identity_token
from mock_store import SESSION, TOKEN, MockStore
from support import AWAY, AWKWARD, NOT_YET, REFUSED, SEED_REFUSED, Case, libcurl_of

ADDRESS = "http://127.0.0.1:8900"
# From the API references of Secrets Manager and Systems Manager: the operations' own errors, and the common ones.
AWS_FAILURES = {
    "has no value of shop": "400 ResourceNotFoundException ParameterNotFound ParameterVersionNotFound",
    "can't decrypt shop": "400 DecryptionFailure EncryptionFailure InvalidKeyId",
    "scheduled for deletion": "400 InvalidRequestException",
    "denies access to shop": "400 AccessDeniedException NotAuthorized 403 AccessDeniedException OptInRequired",
    "does not know the access key": "400 UnrecognizedClientException 403 InvalidClientTokenId MissingAuthenticationToken",
    "session token has expired": "403 ExpiredTokenException",
    "refused the signature": "400 IncompleteSignature InvalidSignatureException RequestExpired",
    "limits the rate": "400 ThrottlingException",
    "has an outage": "400 InternalServiceError 500 InternalServiceError InternalServiceFailure InternalServerError "
    "InternalFailure 503 ServiceUnavailable",
    "refused shop": "400 InvalidParameterException InvalidAction ValidationError ValidationException "
    "InvalidParameterCombination InvalidParameterValue InvalidQueryParameter MissingAction MissingParameter "
    "404 MalformedQueryString",
}
# The failures whose exit code tells the leader more.
CODES = {"limits the rate": NOT_YET, "refused the login": SEED_REFUSED, "refused the signature": SEED_REFUSED}
CODES |= {"does not know the access key": SEED_REFUSED, "session token has expired": SEED_REFUSED}
ROLE = "arn:aws:iam::123456789012:role/a+b"
ASSUMED = b"""<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><Credentials>
  <AccessKeyId>ASIA1</AccessKeyId><SecretAccessKey>hunter2</SecretAccessKey><SessionToken>
    a/b+c==
  </SessionToken></Credentials>"""


def registry_login(result):
    return json.loads(base64.urlsafe_b64decode(result.value))


class MockCase(Case):
    fields = ""

    def setUp(self):
        self.server = self.enterContext(MockStore("127.0.0.1", 8900))
        threading.Thread(target=self.server.serve_forever, args=[0.02]).start()
        self.addCleanup(self.server.shutdown)
        self.options, self.seeds = dict(self.own_options, address=ADDRESS, plain_http="true"), dict(self.own_seeds)

    def fails_once(self, words, *answer, **changes):
        """The answer gives no value, and the driver does not ask again."""
        self.server.script[:], self.server.requests[:] = [answer], []
        result = self.refused(words, **{"code": CODES.get(words, 1)} | changes)
        self.assertEqual(len(self.server.requests), 1)
        self.assertNotIn("hunter2", result.errors)
        return result


class Store:
    """What holds for both drivers. `holding` is the answer of a store that has this text."""

    def test_a_value_is_read_again_within_five_minutes_unless_it_has_a_schedule(self):
        self.server.state["/value"] = AWKWARD + "\n"
        result = self.must()
        self.assertEqual((result.value, len(self.server.requests)), (AWKWARD + "\n", 1))
        self.assertTrue(240 < int(result.refresh) <= 300)
        self.assertEqual(set(vars(self.must(variables={"CONCLAVE_SCHEDULE": "1h"}))), {"code", "value", "errors"})

    def test_a_value_that_ends_the_earlier_one_is_read_again_within_15_seconds(self):
        result = self.must(sole="true")
        self.assertTrue(result.kind == "sole" and 10 < int(result.refresh) <= 15)
        self.assertNotIn("refresh", vars(self.must(sole="true", variables={"CONCLAVE_SCHEDULE": "1h"})))

    def test_a_check_fetches_the_value_and_its_fields_and_gives_none_out(self):
        version, self.options["field"] = self.must(), "password"
        document = self.holding(json.dumps({"password": "hunter2", "username": "ann"}))
        self.server.script = [(200, document)]
        result = self.must("check", version, fields="username")
        self.assertEqual((result.value, hasattr(result, "username")), ("", False))
        check = {"step": "check", "version": version}
        self.fails_once("has no field port", 200, document, fields="port", **check)
        self.fails_once("has nothing", 404, b"", **check)
        self.fails_once("refused the login", 401, b"", **check)
        self.assertEqual(self.fails_once("limits the rate", 429, {}, {"Retry-After": "9"}, **check).rest, "9")

    def test_only_an_optional_field_may_be_missing(self):
        self.options["field"], optional = "password", {"CONCLAVE_OPTIONAL_FIELDS": "username port"}
        document = self.holding(json.dumps({"password": "hunter2", "username": "ann"}))
        self.server.script = [(200, document)]
        result = self.must(fields="username port", variables=optional)
        self.assertEqual((result.value, result.username, result.port), ("hunter2", "ann", ""))
        self.fails_once("has no field host", 200, document, fields="port host", variables=optional)

    def test_the_fields_of_a_json_value_are_a_set(self):
        document = json.dumps({"password": "hunter2", "username": "ann", "port": 5432, "none": "", "more": {}})
        self.options["field"] = "password"
        self.server.script = [(200, self.holding(document))]
        result = self.must(fields="username port")
        self.assertEqual((result.value, result.username, result.port), ("hunter2", "ann", "5432"))
        refusals = {"try: the field username": "usrname", "none is empty": "none", "not a string": "more"}
        for words, fields in refusals.items():
            self.fails_once(words, 200, self.holding(document), fields=fields)
        self.fails_once("is not JSON", 200, self.holding("hunter2"))

    def test_a_star_takes_all_fields_in_one_order_and_as_they_are_written(self):
        self.options["field"] = "*"
        self.server.script = [(200, self.holding('{"b": 1.10, "a": "", "c": 5, "d": null}'))]
        self.assertEqual(self.must().value, '{"a":"","b":"1.10","c":5,"d":null}')
        self.fails_once('the key "a" has an object', 200, self.holding('{"a": {"b": "hunter2"}}'))
        self.fails_once("has no fields", 200, self.holding('["hunter2"]'))
        self.fails_once("every variable", 200, self.holding("{}"))
        many = {f"K{number}": "hunter2" for number in range(501)}
        self.fails_once("more than 500 keys", 200, self.holding(json.dumps(many)))

    def test_a_broken_answer_gives_no_value(self):
        self.fails_once("redirects", 307, b"hunter2", {"Location": ADDRESS + "/elsewhere"})
        self.fails_once("is empty", 200, self.holding(""))
        self.fails_once("is not JSON", 200, b"<html>hunter2</html>")
        self.fails_once("has no field", 200, {})
        self.fails_once("over 8 MiB", 200, b" " * (8 << 20))
        self.fails_once("can't be reached", 200, self.holding("hunter2"), {"Content-Length": 999}, code=AWAY)
        statuses = {206: "refused", 401: "refused the login", 403: "denies", 404: "has nothing", 502: "has an outage"}
        for status, words in statuses.items():
            self.fails_once(words, status, b"hunter2")
        self.refused("can't be reached", code=AWAY, address="http://127.0.0.1:9")

    def test_retry_after_reaches_the_leader(self):
        self.assertEqual(self.fails_once("pause of 120 s", 429, {}, {"Retry-After": "120"}, code=NOT_YET).rest, "120")
        date = email.utils.formatdate(time.time() + 7200, usegmt=True)
        self.assertTrue(3600 < int(self.fails_once("outage", 503, {}, {"retry-after": date}).rest) <= 7200)
        self.assertNotIn("rest", vars(self.fails_once("limits the rate", 429, {}, {"Retry-After": "soon"})))

    def test_only_https_is_spoken_unless_http_is_asked_for(self):
        self.refused("plain-http=true", plain_http=None)
        for address in ["file:///run", "ftp://127.0.0.1:8900", "127.0.0.1:8900", "http://ann@127.0.0.1:8900"]:
            self.refused("not the URL", address=address)
        self.refused("proxy must begin", proxy="socks5://127.0.0.1:8900", variables={"CONCLAVE_AVOIDS_HOSTS": "yes"})
        self.assertEqual(self.server.requests, [])

    def test_a_value_may_be_the_password_of_a_registry_login(self):
        labelled = {"CONCLAVE_REGISTRY": "images.test"}
        self.refused("registry-user=NAME", variables=labelled)
        login = registry_login(self.must(registry_user="ann", variables=labelled))
        self.assertEqual(login, {"serveraddress": "images.test", "username": "ann", "password": "first-value"})


class AWS(Store, MockCase):
    driver = "aws"
    own_options = (("region", "eu-west-1"), ("name", "shop"), ("access_key_id", "KEYID"))
    own_seeds = (("secret-access-key", AWKWARD), ("session-token", SESSION))

    def holding(self, text):
        return {"SecretString": text}

    def test_each_documented_failure_is_named_after_one_request(self):
        for words, names in AWS_FAILURES.items():
            for name in names.split():
                if name.isdigit():
                    status = int(name)
                    continue
                service = "ssm" if name.startswith(("Parameter", "InvalidKey", "InternalServer")) else None
                self.fails_once(words, status, {"__type": name, "message": SESSION}, service=service)
        self.fails_once("limits the rate", 400, {"__type": "com.amazon.coral.availability#ThrottlingException"})

    def test_a_password_that_rds_manages_is_the_only_one(self):
        self.server.script = 2 * [(200, {"Name": "rds!db-1", "SecretString": "hunter2"})]
        managed, overridden = self.must(), self.must(sole="false")
        referenced = self.must(service="ssm", name="/aws/reference/secretsmanager/rds!db-1")
        self.assertEqual((managed.kind, referenced.kind, hasattr(overridden, "kind")), ("sole", "sole", False))
        self.assertLessEqual(max(int(each.refresh) for each in [managed, overridden, referenced]), 15)

    def test_a_libcurl_that_signs_wrongly_is_refused_for_a_new_secret_and_blamed_for_a_stored_one(self):
        new = {"CONCLAVE_IS_NEW": "yes"}
        self.refused("libcurl 7.85.0 can't sign", variables=libcurl_of("7.85.0") | new)
        self.assertEqual(self.server.requests, [])
        self.assertNotIn("warning", vars(self.must(variables=libcurl_of("7.86.0") | new)))
        stored = self.must(variables=libcurl_of("7.81.0"))
        self.assertTrue(stored.value == "first-value" and "install libcurl 7.86" in stored.warning)
        refusal = {"__type": "InvalidSignatureException"}
        self.fails_once("install libcurl 7.86", 400, refusal, variables=libcurl_of("7.81.0"))

    def test_the_login_to_ecr_has_its_expiry(self):
        self.options |= {"service": "ecr", "name": None}
        result = self.must()
        self.assertEqual([registry_login(result)[key] for key in ["username", "password"]], ["AWS", "first-value"])
        self.assertTrue(40000 < int(result.expires) - time.time() <= 43200 and not hasattr(result, "refresh"))
        token = base64.b64encode(b"AWS:hunter2").decode()
        self.fails_once("lacks the login or its expiry", 200, {"authorizationData": [{"authorizationToken": token}]})

    def test_bad_settings_are_refused_before_any_request(self):
        self.refused("not the name of a region", region="a.test/")
        self.refused("can't have a path", address=ADDRESS + "/aws")
        self.refused("name=NAME", name=None)
        self.refused("name does not apply", service="ecr")
        self.refused("--seed secret-access-key=SECRET", seeds={"secret-access-key": None})
        self.refused("7.86 or later", variables=libcurl_of("7.74.0"))
        self.assertEqual(self.server.requests, [])


class AWSRole(MockCase):
    """The driver aws with an identity token. The mock is both STS and the store."""

    driver = "aws"
    own_options = (("region", "eu-west-1"), ("name", "shop"), ("role_arn", ROLE), ("sts_address", ADDRESS))
    own_seeds = ()

    def setUp(self):
        super().setUp()
        self.options["identity_audience"] = "sts.amazonaws.com"
        self.seeds["identity-token"] = self.token = identity_token()

    def test_only_sts_gets_the_token_and_its_key_signs_the_request(self):
        self.server.script = [(200, ASSUMED)]
        self.assertEqual(self.must().value, "first-value")
        login, request = self.server.requests
        form = {"Action": "AssumeRoleWithWebIdentity", "Version": "2011-06-15", "RoleSessionName": "conclave"}
        form |= {"RoleArn": ROLE, "WebIdentityToken": self.token}
        self.assertEqual((login.path, dict(urllib.parse.parse_qsl(login.body.decode()))), ("/", form))
        self.assertEqual(login.headers["Content-Type"], "application/x-www-form-urlencoded")
        self.assertIn("Credential=ASIA1/", request.headers["Authorization"])
        self.assertEqual(request.headers["X-Amz-Security-Token"], "a/b+c==")
        self.assertNotIn(self.token, f"{request.headers}{request.body}")

    def test_each_documented_failure_is_named_and_none_pauses_the_driver(self):
        for words, status, code in [
            (f"admit the subject {SUBJECT}", 403, "AccessDenied"),
            ("does not admit", 403, "IDPRejectedClaim"),
            ("can't verify", 400, "InvalidIdentityToken"),
            ("can't read the issuer's documents", 400, "IDPCommunicationError"),
            ("clocks", 400, "ExpiredTokenException"),
            ("off in this region", 403, "RegionDisabledException"),
            ("limits the rate", 400, "Throttling"),
            ("has an outage", 503, "ServiceUnavailable"),
            ("refused the request", 400, "ValidationError"),
            ("status 401", 401, self.token),
        ]:
            self.fails_once(words, status, f"<Error><Code>{code}</Code><Message>hunter2</Message></Error>".encode())
        self.fails_once("redirects", 307, b"", {"Location": "/elsewhere"})

    def test_a_broken_answer_gives_no_key(self):
        for body in [b"", ASSUMED[:-30], ASSUMED.replace(b"a/b", b"a\nurl = b")]:
            self.fails_once("no temporary key", 200, body)

    def test_a_refusal_of_the_temporary_key_blames_no_seed(self):
        for words, name in [("role's temporary key", "UnrecognizedClient"), ("role's policy", "AccessDenied")]:
            self.server.script = [(200, ASSUMED), (400, {"__type": f"{name}Exception"})]
            self.refused(words)

    def test_bad_settings_are_refused_before_any_request(self):
        self.refused("one login", role_arn=None)
        self.refused("one login", access_key_id="KEYID", seeds={"secret-access-key": "hunter2"})
        self.refused("one login", identity_audience=None, seeds={"identity-token": None})
        self.refused("no identity token", seeds={"identity-token": None})
        self.refused("not a JSON Web Token", seeds={"identity-token": "hunter2"})
        self.refused("sts-address is not the URL", sts_address="127.0.0.1:8900")
        self.refused("sts-address does not begin with https", plain_http=None)
        self.refused("loopback", variables={"CONCLAVE_AVOIDS_LOOPBACK": "yes"})
        self.assertEqual(self.server.requests, [])


class HTTP(Store, MockCase):
    driver = "http"
    own_options = (("path", "/v3/configs/config/secrets/download?format=json"), ("field", "API_KEY"))
    own_seeds = (("token", TOKEN),)

    def holding(self, text):
        return text.encode()

    def use_login(self):
        self.options |= {"path": "api/v4/secrets/API_KEY?a=b c", "field": None, "json_path": "secret.secretValue"}
        self.options |= {"login_path": "api/v1/auth/universal-auth/login", "login_json_path": "accessToken"}
        self.options["login_body"] = '{"clientId": "app", "clientSecret": "*"}'

    def test_a_path_chooses_an_element_by_a_field(self):
        self.options |= {"path": "v1/vaults/a/items/b", "json_path": "fields[label=*].value", "field": "password"}
        result = self.must(fields="username")
        self.assertEqual((result.value, result.username), ("first-value", "ann"))
        self.refused("no element with label=pin", field="pin")
        self.fails_once("several elements", 200, {"fields": 2 * [{"label": "password", "value": "hunter2"}]})

    def test_a_star_gathers_the_fields_of_a_list(self):
        self.options |= {"json_path": "fields[label=*].value", "field": "*"}
        fields = [{"label": "B", "value": "hunter2"}, {"label": "empty"}, {"label": "A", "value": "ann"}]
        self.server.script = [(200, {"fields": fields})]
        self.assertEqual(self.must().value, '{"A":"ann","B":"hunter2"}')
        self.fails_once("has no field valeu", 200, {"fields": fields}, json_path="fields[label=*].valeu")
        self.fails_once("has no fields", 200, {"fields": fields}, json_path="fields[lable=*].value")
        self.fails_once("several elements", 200, {"fields": 2 * fields})

    def test_the_whole_answer_is_taken_only_on_request(self):
        self.server.script = [(200, b"not JSON\n")]
        self.assertEqual(self.must(field=None, json_path=".", seeds={"token": None}).value, "not JSON\n")
        self.assertNotIn("Authorization", self.server.requests[0].headers)
        self.fails_once("is empty", 204, b"", field=None, json_path=".")

    def test_a_login_comes_first_and_only_it_gets_the_seed(self):
        self.use_login()
        self.assertEqual(self.must().value, "first-value")
        sent = [(each.command, each.headers["Authorization"]) for each in self.server.requests]
        self.assertEqual(sent, [("POST", None), ("GET", f"Bearer {SESSION}")])
        self.assertEqual(json.loads(self.server.requests[0].body), {"clientId": "app", "clientSecret": TOKEN})
        self.fails_once("refused the login", 401, {}, code=REFUSED)
        self.fails_once("refused the login", 401, {}, step="check", version=self.must())
        self.server.script = [(200, {"accessToken": "stale"})]
        self.refused("refused the token from its own login")
        self.fails_once("not one line", 200, {"accessToken": "a\nverbose"})
        self.assertEqual(self.fails_once("limits the rate", 429, {}, {"Retry-After": "7"}).rest, "7")
        self.server.requests[:] = []
        self.refused("has nothing at /api/absent\n", path="api/absent?key=hunter2")
        self.assertEqual(len(self.server.requests), 2)

    def test_bad_settings_are_refused_before_any_request(self):
        self.refused("field is not named", field=None)
        self.refused("not a path into JSON", json_path="a[")
        self.refused("has no *", json_path="a.b")
        self.refused("not the name of a header", token_header="@/run/absent")
        self.refused("--seed token=SECRET", token="hunter2")
        self.refused("a login needs", login_path="login")
        self.use_login()
        self.refused("a place for the token", login_body="{}")
        self.assertEqual(self.server.requests, [])
