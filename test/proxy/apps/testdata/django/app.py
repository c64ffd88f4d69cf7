"""A Django application in one file."""
import hashlib
import os

from django.conf import settings
from django.core.files.storage import default_storage
from django.core.wsgi import get_wsgi_application
from django.http import HttpResponse
from django.middleware.csrf import get_token
from django.urls import path
from django.views.decorators.csrf import csrf_exempt

settings.configure(
    SECRET_KEY="test",
    ROOT_URLCONF=__name__,
    ALLOWED_HOSTS=["example.com"],
    MEDIA_ROOT="media",
    MIDDLEWARE=["django.middleware.common.CommonMiddleware", "django.middleware.csrf.CsrfViewMiddleware"],
)


def sheep(request, name):
    url, client = request.build_absolute_uri(request.path), request.headers["X-Forwarded-For"]
    return HttpResponse(f"{name}, page {request.GET['page']}, at {url} from {client}")


@csrf_exempt
def upload(request):
    file = request.FILES["file"]
    with default_storage.open(default_storage.save(file.name, file)) as saved:
        return HttpResponse(hashlib.sha256(saved.read()).hexdigest())


urlpatterns = [
    path("sheep/<name>/", sheep),
    path("form", lambda request: HttpResponse(request.POST.get("name") or get_token(request))),
    path("upload", upload),
    path("die", lambda request: os.kill(os.getpid(), 9)),
]
application = get_wsgi_application()
