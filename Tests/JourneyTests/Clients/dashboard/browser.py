"""`podmesh dashboard` as a process, and its page in headless Chromium."""

import http.client
import os
import subprocess
from urllib.parse import urlsplit

from checks import eventually, expect
from selenium import webdriver
from selenium.webdriver.chrome.service import Service


class Dashboard:
    def __init__(self, *arguments):
        line = [os.environ["PODMESH_BINARY"], "dashboard", *arguments]
        self.process = subprocess.Popen(line, stdout=subprocess.PIPE, text=True)

    def next_url(self):
        """The dashboard prints one at its start, and another whenever one has been used."""
        line = self.process.stdout.readline()
        expect(line.startswith("Open once: http://127.0.0.1:"), line)
        url = line.split()[-1]
        self.host = urlsplit(url).netloc
        return url

    def request(self, method, path, **headers):
        connection = http.client.HTTPConnection(self.host, timeout=10)
        connection.request(method, path, headers=headers)
        return connection.getresponse()

    def close(self):
        self.process.terminate()
        self.process.wait()


class Browser(webdriver.Chrome):
    def __init__(self):
        options = webdriver.ChromeOptions()
        # Chromium's sandbox does not run as root.
        for flag in ["headless", "no-sandbox", "disable-gpu", "disable-dev-shm-usage"]:
            options.add_argument(f"--{flag}")
        for flag in ["no-proxy-server", "disable-component-update", "window-size=1440,900"]:
            options.add_argument(f"--{flag}")
        options.add_argument("--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1")
        options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
        super().__init__(service=Service("/usr/bin/chromedriver"), options=options)

    def texts(self, selector):
        return self.execute_script(
            "return [...document.querySelectorAll(arguments[0])].map((one) => one.textContent)",
            selector,
        )

    def wait_for(self, selector, text=""):
        """Waits until an element that matches has the text in it."""

        def is_shown():
            texts = self.texts(selector)
            expect(any(text in one for one in texts), texts)
            return True

        eventually(f"{selector} shows {text!r}", is_shown, within=30)

    def find(self, selector):
        self.wait_for(selector)
        return self.find_element("css selector", selector)

    def has_style(self):
        return self.execute_script("return document.styleSheets[0].cssRules.length > 0")

    def press(self, *keys):
        webdriver.ActionChains(self).send_keys(*keys).perform()

    def note_first(self, name, selector):
        """Has the page note when something first matches the selector."""
        self.execute_script(
            """
            const [name, selector] = arguments;
            window.noted ??= {};
            const observer = new MutationObserver(() => {
              if (!document.querySelector(selector)) return;
              observer.disconnect();
              requestAnimationFrame(() => { noted[name] = Date.now() / 1000; });
            });
            observer.observe(document.body, { subtree: true, childList: true, attributes: true });
            """,
            name,
            selector,
        )

    def noted(self, name):
        """That time, in seconds since 1970. A reload would have lost it."""
        return eventually(name, lambda: self.execute_script("return noted[arguments[0]]", name))

    def expect_no_errors(self):
        """Exceptions and violations of the CSP. Failed connections are part of the tests."""
        errors = [entry for entry in self.get_log("browser") if entry["source"] != "network"]
        expect(not errors, errors)
